{{- if not (or .Values.peerTls.existingSecret (.Values.database).url) }}
{{- $name := printf "%s-peers" (include "quorate.name" .) }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" (list . "-peers") | nindent 2 }}
  annotations: # so that it can become peerTls.existingSecret
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
type: kubernetes.io/tls
data:
  {{- with lookup "v1" "Secret" .Release.Namespace $name }}
  {{- /* A certificate has its DNS names in plain text. */}}
  {{- $der := get .data "tls.crt" | b64dec | regexFind "(?m)^[^-]{64,}" | nospace | b64dec }}
  {{- if and $.Release.IsInstall (not (contains (include "quorate.domain" $) $der)) }}
    {{- fail (printf "the Secret %s is from an installation with another clusterDomain; set that value again, or if that cluster has never formed, first run: kubectl -n %s delete secret %s" $name $.Release.Namespace $name) }}
  {{- end }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $ca := genCA (printf "%s CA" $name) 3650 }}
  {{- $certificate := genSignedCert $name nil (list (printf "*.%s" (include "quorate.domain" .))) 3650 $ca }}
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
