{{/* The parts that the StatefulSet and the Deployment share, with the indentation that they have there. */}}

{{- define "quorate.secretAnnotations" }}
    {{- range list "clientTls" "rootPassword" }}
    {{- if (get $.Values .).existingSecret }}
    quorate/{{ . }}: "true"
    {{- end }}
    {{- end }}
{{- end }}

{{- define "quorate.pod" }}
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- with include "quorate.serviceAccountName" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false # a platform that grants a role mounts a token of its own
      enableServiceLinks: false # their environment variables would look like settings
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      securityContext:
        {{- with .Values.podSecurityContext }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: 2379
        runAsGroup: 2379
        fsGroup: 2379
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        {{- end }}
      {{- with .Values.placement }}
      {{- range $key, $value := pick . "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- $own := dict "matchLabels" (include "quorate.selector" $ | fromYaml) | toJson }}
      {{- if eq (toString .zoneSpread) "required" }}
      {{- if ($.Values.database).url }}
      topologySpreadConstraints: # instances need no quorum, and the pods that an update replaces do not count
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 2, whenUnsatisfiable: DoNotSchedule, labelSelector: {{ $own }}, matchLabelKeys: [pod-template-hash]}
      {{- else }}
      topologySpreadConstraints: # with fewer than three zones, one of them would hold the quorum
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, minDomains: 3, whenUnsatisfiable: DoNotSchedule, labelSelector: {{ $own }}}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        podAntiAffinity:
          {{- if eq .spread "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {{ $own }}}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {{ $own }}}}
            - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {{ $own }}}}
      {{- end }}
      containers:
        - name: quorate
          image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{- define "quorate.settings" }}
            {{- range $flag, $value := .Values.settings }}
            - {{ printf "--%s=%s" $flag (kindIs "string" $value | ternary $value (toJson $value)) | replace "$" "$$" | quote }}
            {{- end }}
{{- end }}

{{- define "quorate.credentials" }}
            {{- if .Values.clientTls.existingSecret }}
            - {name: ETCDCTL_CACERT, value: /tls/client/ca.crt}
            - {name: ETCDCTL_CERT, value: /tls/client/tls.crt}
            - {name: ETCDCTL_KEY, value: /tls/client/tls.key}
            {{- end }}
            {{- with .Values.rootPassword.existingSecret }}
            - {name: ETCDCTL_USER, value: root}
            - {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: {{ quote $.Values.rootPassword.key }}}}}
            {{- end }}
{{- end }}

{{- define "quorate.container" }}
          lifecycle:
            preStop: {exec: {command: [sleep, "2"]}} # until the Service sends no new connections to this pod
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
{{- end }}
