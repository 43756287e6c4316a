{{/* The name of the StatefulSet and of the client Service. */}}
{{- define "quorate.name" -}}
{{ .Release.Name }}{{ if not (contains "quorate" .Release.Name) }}-quorate{{ end }}
{{- end }}

{{/* The domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The role of the headless Service, and the suffix of its name. */}}
{{- define "quorate.headless" -}}
{{ if (.Values.database).url }}metrics{{ else }}peers{{ end }}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Takes the root context and the suffix of the name. More labels may follow it. */}}
{{- define "quorate.metadata" -}}
{{- $root := first . -}}
name: {{ include "quorate.name" $root }}{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "quorate.selector" $root | nindent 2 }}
{{- end }}

{{/* Takes storage or backups. */}}
{{- define "quorate.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size }}}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The bucket's URL with its parameters, or empty. With --reuse-values, the values of an earlier release lack the key. */}}
{{- define "quorate.bucketUrl" }}
{{- $bucket := default dict .Values.backups.bucket }}
{{- $parameters := list }}
{{- with $bucket.endpoint }}{{ $parameters = append $parameters (print "endpoint=" .) }}{{ end }}
{{- with $bucket.region }}{{ $parameters = append $parameters (print "region=" .) }}{{ end }}
{{- if $bucket.caSecret }}{{ $parameters = append $parameters "ca-file=/bucket/ca/ca.crt" }}{{ end }}
{{- with $bucket.addressingStyle }}{{ $parameters = append $parameters (print "addressing-style=" .) }}{{ end }}
{{- with $bucket.sse }}{{ $parameters = append $parameters (print "sse=" .) }}{{ end }}
{{- with $bucket.sseKmsKeyId }}{{ $parameters = append $parameters (print "sse-kms-key-id=" .) }}{{ end }}
{{- with $bucket.url }}{{ . }}{{ with $parameters }}?{{ join "&" . }}{{ end }}{{ end }}
{{- end }}

{{/* The JVM options for the bucket's proxy. They also apply to the token service of a role, and must not apply to the peers. */}}
{{- define "quorate.proxyOptions" }}
{{- $address := .Values.backups.bucket.proxy | trimPrefix "http://" | trimSuffix "/" | splitList ":" }}
{{- range list "http" "https" }}-D{{ . }}.proxyHost={{ first $address }} -D{{ . }}.proxyPort={{ last $address }} {{ end -}}
-Dhttp.nonProxyHosts=localhost|127.*|[::1]|*.svc|*.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Empty unless the pods have backup volumes. */}}
{{- define "quorate.hasBackupVolumes" }}
{{- if and .Values.backups.enabled (not (include "quorate.bucketUrl" .)) }}true{{ end }}
{{- end }}

{{/* Empty unless the leader archives the log. */}}
{{- define "quorate.logInterval" }}
{{- if include "quorate.bucketUrl" . }}
  {{- $interval := dig "logInterval" "5s" .Values.backups.bucket | toString }}
  {{- if not (hasPrefix "0" $interval) }}{{ $interval }}{{ end }}
{{- end }}
{{- end }}

{{/* Empty for the default account of the namespace. */}}
{{- define "quorate.serviceAccountName" }}
{{- if .Values.serviceAccountName }}{{ .Values.serviceAccountName }}
{{- else if (.Values.serviceAccount).create }}{{ include "quorate.name" . }}
{{- end }}
{{- end }}

{{/* The values that the claim templates depend on. */}}
{{- define "quorate.claims" -}}
{{- $backups := set (pick .Values.backups "size" "storageClass") "enabled" (not (empty (include "quorate.hasBackupVolumes" .))) -}}
{{ dict "storage" .Values.storage "backups" $backups | toJson }}
{{- end }}

{{/* Changes with every upgrade that may restart the pods. */}}
{{- define "quorate.podChecksum" -}}
{{- $values := omit .Values "pods" "storage" "serviceMonitor" "global" "enabled" "prefixQuotas" "database" }}
{{- if .Values.prefixQuotas }}{{ $_ := set $values "prefixQuotas" true }}{{ end }}
{{- if (.Values.database).url }}{{ $_ := set $values "database" .Values.database }}{{ end -}}
{{ list .Chart.Version .Chart.AppVersion $values | toJson | sha256sum }}
{{- end }}
