{{- if .Values.serviceMonitor.enabled }}
{{- $own := printf "{namespace=%q,job=\"%s-%s\"}" .Release.Namespace (include "quorate.name" .) (include "quorate.headless" .) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: {{ include "quorate.headless" . }}
  endpoints:
    - port: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    - name: quorate
      rules:
        - alert: QuorateMemberDown
          expr: up{{ $own }} == 0
          for: 3m
          labels: {severity: critical}
          annotations: {summary: "{{ `{{ $labels.pod }}` }} is down."}
        - alert: QuorateProblem
          expr: quorate_problem{{ $own }} == 1
          for: 1m
          labels: {severity: warning}
          annotations: {summary: "{{ `{{ $labels.pod }} has the problem {{ $labels.code }}` }}. Run quoratectl doctor."}
        {{- if (.Values.database).url }}
        - alert: QuorateDatabaseProblem
          expr: quorate_problem{{ trimSuffix "}" $own }},code=~"database.(unavailable|unusable|loss|differs)"} == 1
          for: 1m
          labels: {severity: critical}
          annotations: {summary: "{{ `{{ $labels.pod }} has the problem {{ $labels.code }}` }}. Run quoratectl doctor."}
        {{- else if .Values.backups.enabled }}
        - alert: QuorateNoBackups
          expr: absent(quorate_backup_overdue{{ $own }})
          for: 10m
          labels: {severity: warning}
          annotations: {summary: No member reports that it takes backups.}
        {{- end }}
        {{- if include "quorate.logInterval" . }}
        - alert: QuorateWritesNotArchived
          expr: quorate_backup_log_unarchived_seconds{{ $own }} > 300
          for: 1m
          labels: {severity: critical}
          annotations: {summary: "The bucket lacks the writes of the last {{ `{{ $value | humanizeDuration }}` }}. Run quoratectl doctor."}
        {{- end }}
{{- end }}
