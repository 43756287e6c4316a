# For clients. It leads only to ready pods.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "quorate.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
{{- if not (.Values.database).url }}
# Gives each pod its DNS name. Members must find each other before they are ready.
{{- end }}
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . (print "-" (include "quorate.headless" .))) | nindent 2 }}
    app.kubernetes.io/component: {{ include "quorate.headless" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.selector" . | nindent 4 }}
  ports:
    {{- if not (.Values.database).url }}
    - {name: peer, port: 2380}
    {{- end }}
    - {name: metrics, port: 2381}
