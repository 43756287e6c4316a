{{- include "quorate.checkValues" . }}
{{- if not (.Values.database).url }}{{ include "quorate.checkUpgrade" . }}{{ end }}
{{- include "quorate.checkAccess" . }}
{{- if not (.Values.database).url }}
{{- $name := include "quorate.name" . }}
{{- $domain := include "quorate.domain" . }}
{{- $generation := int .Values.generation }}
{{- $scheme := ternary "http" "https" (empty .Values.clientTls.existingSecret) }}
{{- $seeds := list }}
{{- range until (int .Values.members) }}
  {{- $seeds = append $seeds (printf "%s-%d=https://%s-%d.%s:2380" $name . $name . $domain) }}
{{- end }}
{{- $tls := dict "peer" (default (printf "%s-peers" $name) .Values.peerTls.existingSecret) }}
{{- with .Values.clientTls.existingSecret }}{{ $_ := set $tls "client" . }}{{ end }}
{{- $bucket := default dict .Values.backups.bucket }}
{{- $bucketUrl := include "quorate.bucketUrl" . }}
{{- $hasBackupVolumes := include "quorate.hasBackupVolumes" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  annotations: # for the checks of the next upgrade
    quorate/members: {{ quote .Values.members }}
    quorate/generation: {{ quote $generation }}
    quorate/snapshot: {{ quote .Values.snapshot }}
    quorate/domain: {{ $domain }}
    quorate/claims: {{ include "quorate.claims" . | quote }}
    quorate/pod-checksum: {{ include "quorate.podChecksum" . | quote }}
    {{- include "quorate.secretAnnotations" . }}
    {{- if $bucketUrl }}
    quorate/bucket: "true"
    {{- end }}
    {{- if $bucket.keySecret }}
    quorate/bucket-key: "true"
    {{- end }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ default .Values.members .Values.pods }}
  podManagementPolicy: Parallel # no member of a new cluster is ready before all have started
  {{- include "quorate.pod" . }}
          command: [/chart/start]
          args:
            - --autopilot
            - --autopilot-remove-after=30s # a learner remains only after a resize
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/quorate/{{ $generation }}
            - --initial-cluster={{ join "," $seeds }}
            # With its own token, a pod of a new generation waits for the restore, and does not join the old cluster.
            - --initial-cluster-token={{ $generation }}.{{ $domain }}
            - --initial-advertise-peer-urls=https://$(POD_NAME).{{ $domain }}:2380
            - --advertise-client-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2379
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            {{- if .Values.prefixQuotas }}
            - --prefix-quota-file=/quotas/rules
            {{- end }}
            - --peer-client-cert-auth
            - --peer-cert-file=/tls/peer/tls.crt
            - --peer-key-file=/tls/peer/tls.key
            - --peer-trusted-ca-file=/tls/peer/ca.crt
            {{- if not .Values.peerTls.existingSecret }}
            # The generated CA has signed no other certificate, so a new pod need not wait for its reverse DNS name.
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if $tls.client }}
            - --cert-file=/tls/client/tls.crt
            - --key-file=/tls/client/tls.key
            {{- end }}
            {{- if $bucketUrl }}
            # All generations share the prefix, so that an outdated generation waits, and does not restore outdated data.
            - {{ print "--backup-url=" $bucketUrl | quote }}
            - --backup-log-interval={{ include "quorate.logInterval" . | default "0" }}
            {{- if $bucket.keySecret }}
            - --backup-key-file=/bucket/key/key.txt
            {{- end }}
            {{- else if $hasBackupVolumes }}
            - --backup-dir=/backups/{{ $generation }}
            {{- end }}
            {{- if .Values.backups.enabled }}
            - --backup-interval={{ .Values.backups.interval }}
            - --backup-retention={{ int .Values.backups.retention }}
            {{- end }}
            {{- $timelines := and $bucketUrl .Values.backups.bucket.timelines }}
            {{- with default (empty $timelines | ternary $bucketUrl (print $bucketUrl "#timelines=" $timelines)) .Values.snapshot }}
            - {{ printf "--initial-snapshot=%s" (eq . "upload" | ternary (printf "/var/lib/quorate/upload-%d.db" $generation) .) | quote }}
            {{- end }}
            {{- include "quorate.settings" . }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # For the scripts in /chart.
            {{- with .Values.javaOptions }}
            - {name: CHART_JAVA_OPTIONS, value: {{ replace "$" "$$" . | quote }}}
            {{- end }}
            {{- if $bucket.proxy }}
            - {name: CHART_PROXY_OPTIONS, value: {{ include "quorate.proxyOptions" . | quote }}}
            {{- end }}
            - {name: CHART_DOMAIN, value: {{ $domain }}}
            - {name: CHART_MEMBERS, value: {{ quote .Values.members }}}
            - {name: CHART_GENERATION, value: {{ quote $generation }}}
            - {name: CHART_SNAPSHOT, value: {{ quote .Values.snapshot }}}
            {{- with $bucketUrl }}
            - {name: CHART_BUCKET, value: {{ quote . }}}
            # For the AWS SDK, which would otherwise fall back to the role of the node.
            - {name: AWS_EC2_METADATA_DISABLED, value: "true"}
            {{- end }}
            {{- with $bucket.credentialsSecret }}
            - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: AWS_ACCESS_KEY_ID}}}
            - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: AWS_SECRET_ACCESS_KEY}}}
            {{- end }}
            # For quoratectl and etcdctl.
            - {name: ETCDCTL_ENDPOINTS, value: "{{ $scheme }}://$(POD_NAME).{{ $domain }}:2379"}
            {{- include "quorate.credentials" . }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe: # a restore or a large store may take any time
            httpGet: {port: metrics, path: /livez}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2147483647
          livenessProbe: # passes without a quorum
            httpGet: {port: metrics, path: /livez}
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe: # passes only on a voter
            httpGet: {port: metrics, path: "/readyz{{ if .Values.rootPassword.existingSecret }}?include=authentication{{ end }}"}
            periodSeconds: 2
            timeoutSeconds: 15
          {{- include "quorate.container" . }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            {{- if $hasBackupVolumes }}
            - {name: backups, mountPath: /backups}
            {{- end }}
            {{- if $bucket.caSecret }}
            - {name: bucket-ca, mountPath: /bucket/ca, readOnly: true}
            {{- end }}
            {{- if $bucket.keySecret }}
            - {name: bucket-key, mountPath: /bucket/key, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            - {name: scripts, mountPath: /chart, readOnly: true}
            {{- if .Values.prefixQuotas }}
            - {name: quotas, mountPath: /quotas, readOnly: true}
            {{- end }}
            {{- range $port, $_ := $tls }}
            - {name: {{ $port }}-tls, mountPath: /tls/{{ $port }}, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: scripts, configMap: {name: {{ $name }}-scripts, defaultMode: 365}} # mode 555
        {{- if .Values.prefixQuotas }}
        - {name: quotas, configMap: {name: {{ $name }}-quotas}}
        {{- end }}
        {{- range $port, $secret := $tls }}
        - name: {{ $port }}-tls
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 288 # mode 440
            items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]
        {{- end }}
        {{- with $bucket.caSecret }}
        - {name: bucket-ca, secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- with $bucket.keySecret }}
        - {name: bucket-key, secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: key.txt, path: key.txt}]}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "quorate.claim" .Values.storage | nindent 8 }}
    {{- if $hasBackupVolumes }}
    - metadata: {name: backups}
      spec:
        {{- include "quorate.claim" .Values.backups | nindent 8 }}
    {{- end }}
{{- end }}
