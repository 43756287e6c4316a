{{- if (.Values.database).url }}
{{- $name := include "quorate.name" . }}
{{- $database := .Values.database }}
{{- $tls := .Values.clientTls.existingSecret }}
{{- $scheme := ternary "http" "https" (empty $tls) }}
{{- $service := printf "%s.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  annotations: # for the checks of the next upgrade
    quorate/database: "true"
    quorate/schema: {{ include "quorate.schema" . | quote }}
    quorate/pod-checksum: {{ include "quorate.podChecksum" . | quote }}
    {{- include "quorate.secretAnnotations" . }}
spec:
  replicas: {{ default 2 $database.instances }}
  {{- /* With one pod per node, a further pod may find no node until an old one has stopped. */}}
  {{- $stopsFirst := and (eq .Values.placement.spread "required") (gt (int (default 2 $database.instances)) 1) }}
  strategy: {rollingUpdate: {maxUnavailable: {{ ternary 1 0 $stopsFirst }}, maxSurge: 1}}
  {{- include "quorate.pod" . }}
          # The pods take turns at enabling authentication by the number in their names, which a Deployment does not assign.
          command: [bash, -c, 'POD_NAME=instance-$$((RANDOM % 3)) exec /chart/start "$@"', start]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/quorate/1
            - {{ print "--database-url=" $database.url | replace "$" "$$" | quote }}
            {{- if $database.passwordSecret }}
            - --database-password-file=/database/login/password
            {{- end }}
            - --advertise-client-urls={{ $scheme }}://{{ $service }}:2379
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            {{- if .Values.prefixQuotas }}
            - --prefix-quota-file=/quotas/rules
            {{- end }}
            {{- if $tls }}
            - --cert-file=/tls/client/tls.crt
            - --key-file=/tls/client/tls.key
            {{- end }}
            {{- include "quorate.settings" . }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if $database.caSecret }}
            - {name: PGSSLROOTCERT, value: /database/ca/ca.crt}
            {{- end }}
            # For the scripts in /chart.
            {{- with .Values.javaOptions }}
            - {name: CHART_JAVA_OPTIONS, value: {{ replace "$" "$$" . | quote }}}
            {{- end }}
            - {name: CHART_GENERATION, value: "1"}
            - {name: CHART_SNAPSHOT, value: ""}
            # For quoratectl and etcdctl.
            - {name: ETCDCTL_ENDPOINTS, value: "{{ $scheme }}://{{ $service }}:2379"}
            {{- include "quorate.credentials" . }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: metrics, containerPort: 2381}
          startupProbe: # a large store may take any time
            httpGet: {port: metrics, path: /livez}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2147483647
          livenessProbe: # passes without the database
            httpGet: {port: metrics, path: /livez}
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet: {port: metrics, path: "/readyz{{ if .Values.rootPassword.existingSecret }}?include=authentication{{ end }}"}
            periodSeconds: 2
            timeoutSeconds: 15
          {{- include "quorate.container" . }}
          volumeMounts:
            - {name: scratch, mountPath: /var/lib/quorate}
            - {name: tmp, mountPath: /tmp}
            - {name: scripts, mountPath: /chart, readOnly: true}
            {{- if $database.passwordSecret }}
            - {name: database-login, mountPath: /database/login, readOnly: true}
            {{- end }}
            {{- if $database.caSecret }}
            - {name: database-ca, mountPath: /database/ca, readOnly: true}
            {{- end }}
            {{- if .Values.prefixQuotas }}
            - {name: quotas, mountPath: /quotas, readOnly: true}
            {{- end }}
            {{- if $tls }}
            - {name: client-tls, mountPath: /tls/client, readOnly: true}
            {{- end }}
      hostAliases: # commands reach their own pod under the certificate's name, even before it is ready
        - {ip: 127.0.0.1, hostnames: [{{ $service }}]}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: scripts, configMap: {name: {{ $name }}-scripts, defaultMode: 365}} # mode 555
        {{- with $database.passwordSecret }}
        - {name: database-login, secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: {{ default "password" $database.passwordKey | quote }}, path: password}]}}
        {{- end }}
        {{- with $database.caSecret }}
        - {name: database-ca, secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- if .Values.prefixQuotas }}
        - {name: quotas, configMap: {name: {{ $name }}-quotas}}
        {{- end }}
        {{- with $tls }}
        - {name: client-tls, secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]}}
        {{- end }}
{{- end }}
