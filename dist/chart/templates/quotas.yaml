{{- with .Values.prefixQuotas }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "quorate.metadata" (list $ "-quotas") | nindent 2 }}
data:
  rules: {{ append . "end" | join "\n" | quote }}
{{- end }}
