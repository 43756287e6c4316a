{{/* The name of the StatefulSet and of the client Service. */}}
{{- define "quorate.name" -}}
{{ .Release.Name }}{{ if not (contains "quorate" .Release.Name) }}-quorate{{ end }}
{{- end }}

{{/* The domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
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

{{/* The values that the claim templates depend on. */}}
{{- define "quorate.claims" -}}
{{ dict "storage" .Values.storage "backups" (pick .Values.backups "enabled" "size" "storageClass") | toJson }}
{{- end }}

{{/* Changes with every upgrade that may restart the pods. */}}
{{- define "quorate.podChecksum" -}}
{{ list .Chart.Version .Chart.AppVersion (omit .Values "pods" "storage" "serviceMonitor" "global" "enabled") | toJson | sha256sum }}
{{- end }}
