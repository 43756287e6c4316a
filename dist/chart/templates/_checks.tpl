{{/* Rejects values that the schema cannot judge, or for which it cannot give a reason. */}}
{{- define "quorate.checkValues" }}
{{- $name := include "quorate.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
  {{- fail (printf "the name %s must begin with a letter, and have no dot and at most 52 characters; choose another release name" $name) }}
{{- end }}
{{- include "quorate.checkDatabase" . }}
{{- $quotas := list }}
{{- range .Values.prefixQuotas }}
  {{- $rule := slice (regexSplit " +" . -1) 0 3 | join " " }}
  {{- if has $rule $quotas }}
    {{- fail (printf "prefixQuotas has two rules for %q; merge them" $rule) }}
  {{- else if regexMatch " (keys|bytes)=(0|[1-9][0-9]*)[A-Za-z]*$" $rule }}
    {{- fail (printf "prefixQuotas has a limit in place of the prefix in %q; add the prefix" $rule) }}
  {{- end }}
  {{- $quotas = append $quotas $rule }}
{{- end }}
{{- range $flag, $value := .Values.settings }}
  {{- if not (regexMatch "^[a-z][a-z0-9-]*$" $flag) }}
    {{- fail (printf "settings.%s is not the name of a flag; write it as in quota-backend-bytes" $flag) }}
  {{- else if regexMatch "^(name|data-dir|wal-dir|config-file|database-(url|password-file)|prefix-quota-file|autopilot|cert-file|key-file|auto-tls|peer-(auto-tls|client-cert-auth|.*-file)|(initial-(cluster|advertise|snapshot)|listen|advertise|discovery|backup).*)$" $flag }}
    {{- fail (printf "settings.%s conflicts with the flags that the chart sets; remove it, and see the chart's values" $flag) }}
  {{- else if eq $flag "force-new-cluster" }}
    {{- fail "settings.force-new-cluster would apply to every member; run quoratectl recover in one pod instead" }}
  {{- else if or (and (eq $flag "unsafe-no-fsync") (ne (toString $value) "false")) (and (eq $flag "storage") (eq (toString $value) "memory") (not ($.Values.database).url)) }}
    {{- fail (printf "settings.%s=%v can lose acknowledged writes; remove it" $flag $value) }}
  {{- else if and (has $flag (list "client-cert-auth" "trusted-ca-file")) (not $.Values.clientTls.existingSecret) }}
    {{- fail (printf "settings.%s has no effect without TLS; set clientTls.existingSecret" $flag) }}
  {{- else if and (eq $flag "client-cert-auth") (ne (toString $value) "false") (not (get $.Values.settings "trusted-ca-file")) }}
    {{- fail "settings.client-cert-auth would accept the certificates of every public CA; set settings.trusted-ca-file" }}
  {{- end }}
{{- end }}
{{- range $label, $_ := include "quorate.selector" . | fromYaml }}
  {{- if hasKey (default dict $.Values.podLabels) $label }}
    {{- fail (printf "podLabels has %s, by which the chart selects its pods; remove it" $label) }}
  {{- end }}
{{- end }}
{{- if and (hasPrefix "/backups/" .Values.snapshot) (not (include "quorate.hasBackupVolumes" .)) }}
  {{- fail "snapshot names a backup, but the pods have no backup volumes; set snapshot=upload, or clear it if that restore is finished" }}
{{- end }}
{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
  {{- fail "serviceAccount.annotations has no effect on an existing account; set serviceAccount.create=true, or annotate that account yourself" }}
{{- end }}
{{- include "quorate.checkBucket" . }}
{{- end }}

{{/* It comes after the other checks, so that an upgrade that has lost its values is told that first. */}}
{{- define "quorate.checkAccess" }}
{{- if not (or .Values.rootPassword.existingSecret (get (default dict .Values.settings) "trusted-ca-file") .Values.allowAnonymous) }}
  {{- fail "every pod could read and write all keys; to enable authentication, run \"kubectl create secret generic quorate-root --from-literal=password=PASSWORD\" and set rootPassword.existingSecret=quorate-root. Or require client certificates with clientTls.existingSecret and settings.trusted-ca-file, or accept an open cluster with allowAnonymous=true" }}
{{- end }}
{{- end }}

{{/* No message repeats a URL, since a wrong one may contain credentials. */}}
{{- define "quorate.checkBucket" }}
{{- $bucket := default dict .Values.backups.bucket }}
{{- if not $bucket.url }}
  {{- range $key, $value := omit $bucket "logInterval" }}
    {{- if $value }}{{ fail (printf "backups.bucket.%s has no effect without a bucket; set backups.bucket.url" $key) }}{{ end }}
  {{- end }}
{{- else if not .Values.backups.enabled }}
  {{- fail "backups.bucket.url has no effect with backups.enabled=false; set backups.enabled=true, which adds no volumes if there is a bucket" }}
{{- else if not (regexMatch `^s3://[a-z0-9][a-z0-9._-]{1,61}[a-z0-9](/[\w.=-]+)*/?$` $bucket.url) }}
  {{- fail "backups.bucket.url must have the form s3://BUCKET/PREFIX, with a valid bucket name in lower case, and only letters, digits and / . _ - = in the prefix; the endpoint, the region and the credentials have values of their own" }}
{{- else if and $bucket.endpoint (not (regexMatch `^https?://([\w.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]+)?(/[\w.-]+)*/?$` $bucket.endpoint)) }}
  {{- fail "backups.bucket.endpoint must be a URL such as https://s3.example.com:9000, without credentials or parameters" }}
{{- else if and $bucket.caSecret (hasPrefix "http://" (default "" $bucket.endpoint)) }}
  {{- fail "backups.bucket.caSecret has no effect without TLS; begin backups.bucket.endpoint with https://" }}
{{- else if and $bucket.sseKmsKeyId (eq (toString $bucket.sse) "AES256") }}
  {{- fail "backups.bucket.sseKmsKeyId has no effect with AES256; set backups.bucket.sse=aws:kms" }}
{{- else if and $bucket.proxy (or (not (regexMatch `^http://[\w.-]+:[1-9][0-9]{0,4}/?$` $bucket.proxy)) (gt ($bucket.proxy | trimSuffix "/" | splitList ":" | last | atoi) 65535)) }}
  {{- fail "backups.bucket.proxy must have the form http://HOST:PORT, without credentials" }}
{{- else if not (or $bucket.credentialsSecret (include "quorate.serviceAccountName" .)) }}
  {{- fail "the pods have no credentials for the bucket; set backups.bucket.credentialsSecret, or give them a service account with a role" }}
{{- end }}
{{- end }}

{{/* Rejects the values of the other mode, and a change of the mode. No message repeats the URL. */}}
{{- define "quorate.checkDatabase" }}
{{- $name := include "quorate.name" . }}
{{- $database := default dict .Values.database }}
{{- $deployment := lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- $was := dig "metadata" "annotations" dict $deployment }}
{{- if not $database.url }}
  {{- range $key, $value := $database }}
    {{- if $value }}{{ fail (printf "database.%s has no effect without a database; set database.url" $key) }}{{ end }}
  {{- end }}
  {{- range $flag, $_ := .Values.settings }}
    {{- if hasPrefix "database-" $flag }}{{ fail (printf "settings.%s needs the stateless mode; set database.url" $flag) }}{{ end }}
  {{- end }}
  {{- if hasKey $was "quorate/database" }}
    {{- fail "this upgrade would drop database.url, and start an empty cluster; add --reset-then-reuse-values, or install another release from a snapshot" }}
  {{- end }}
{{- else if not (regexMatch `^(postgres|(jdbc:)?postgresql)://\S+$` $database.url) }}
  {{- fail "database.url must have the form postgres://USER@HOST/DATABASE, or be a JDBC URL of PostgreSQL" }}
{{- else if regexMatch `(?i)://[^/@]*:[^?]*@|password=` $database.url }}
  {{- fail "database.url has a password, which the pods' arguments would show; set database.passwordSecret instead" }}
{{- else if and $database.passwordKey (not $database.passwordSecret) }}
  {{- fail "database.passwordKey has no effect without a Secret; set database.passwordSecret" }}
{{- else if and $database.caSecret (regexMatch "(?i)[?&]sslmode=(disable|allow|prefer|require)" $database.url) }}
  {{- fail "database.caSecret has no effect with this sslmode; remove that parameter from database.url" }}
{{- else if lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- fail "this release keeps its keys on volumes, and database.url would not move them; import a snapshot into the database, and install another release" }}
{{- else if and (hasKey $was "quorate/schema") (ne (get $was "quorate/schema") (include "quorate.schema" .)) }}
  {{- fail (printf "this upgrade would change the database schema, so old and new pods would serve different stores; set settings.database-schema=%s, or uninstall the release first" (get $was "quorate/schema")) }}
{{- else }}
  {{- include "quorate.checkSecretsKept" (list . "deployment" $was) }}
  {{- /* A template cannot read values.yaml, so these are its defaults. */}}
  {{- $v := .Values }}
  {{- if or (ne (int $v.members) 3) $v.pods }}
    {{- fail "members and pods do not apply with database.url; set database.instances" }}
  {{- else if or (ne $v.storage.size "8Gi") $v.storage.storageClass }}
    {{- fail "storage does not apply with database.url, because the pods have no persistent volumes; remove it" }}
  {{- else if or (ne $v.backups.interval "6h") (ne (int $v.backups.retention) 6) (ne $v.backups.size "16Gi") $v.backups.storageClass ($v.backups.bucket).url }}
    {{- fail "backups does not apply with database.url; remove it, and back up the database" }}
  {{- else if $v.peerTls.existingSecret }}
    {{- fail "peerTls does not apply with database.url, because instances have no peers; remove it" }}
  {{- else if or $v.snapshot (ne (int $v.generation) 1) }}
    {{- fail "snapshot and generation do not apply with database.url; before you install, run: quoratectl snapshot restore FILE --database-url URL" }}
  {{- end }}
  {{- range $flag, $_ := $v.settings }}
    {{- if regexMatch "^((peer|raft|autopilot|snapshot|initial|bootstrap)-.*|heartbeat-interval|election-timeout|pre-vote|force-new-cluster|strict-reconfig-check|socket-reuse-address|max-(wals|snapshots|learners)|(corrupt|downgrade)-check-time)$" $flag }}
      {{- fail (printf "settings.%s does not apply with database.url, because instances do not run Raft; remove it" $flag) }}
    {{- end }}
  {{- end }}
  {{- include "quorate.checkCopiesKept" (list . $deployment) }}
{{- end }}
{{- end }}

{{/*
Takes the root context and the running Deployment. Kubernetes stops the oldest unready pods to make room for a further update.
Even a single update replaces all pods as soon as a database answers, which may have lost the data.
*/}}
{{- define "quorate.checkCopiesKept" }}
{{- $root := first . }}
{{- $status := dig "status" dict (last .) }}
{{- $was := dig "metadata" "annotations" dict (last .) }}
{{- $changes := ne (get $was "quorate/pod-checksum") (include "quorate.podChecksum" $root) }}
{{- $permitted := eq (get $was "quorate/discard-copies") (toString $root.Release.Revision) }}
{{- if and $changes $status.replicas (not $status.readyReplicas) (not $permitted) }}
  {{- fail (printf "no pod is ready, and this upgrade would stop pods that may have the last copy of the data; repair the database first, or see \"While the database is unreachable\" in the manual. If you have saved their copies, or no pod was ever ready, permit one upgrade with: kubectl -n %s annotate --overwrite deployment %s quorate/discard-copies=%d" $root.Release.Namespace (include "quorate.name" $root) $root.Release.Revision) }}
{{- end }}
{{- end }}

{{/* Takes the root context, the kind of the running workload, and its annotations. */}}
{{- define "quorate.checkSecretsKept" }}
{{- range list "clientTls" "rootPassword" }}
  {{- if and (hasKey (last $) (print "quorate/" .)) (not (get (first $).Values .).existingSecret) }}
    {{- fail (printf "this upgrade would drop %s.existingSecret; add --reset-then-reuse-values, or to drop it on purpose, first run: kubectl annotate %s %s quorate/%s-" . (index $ 1) (include "quorate.name" (first $)) .) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Rejects changes that the running cluster cannot follow. Without access to the cluster, lookup finds nothing. */}}
{{- define "quorate.checkUpgrade" }}
{{- $name := include "quorate.name" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $was := .metadata.annotations | default dict }}
  {{- if not (hasKey $was "quorate/members") }}
    {{- fail (printf "the StatefulSet %s was not made by this chart; install into another namespace, and start from a snapshot" $name) }}
  {{- end }}
  {{- include "quorate.checkSecretsKept" (list $ "statefulset" $was) }}
  {{- range $key, $annotation := dict "url" "quorate/bucket" "keySecret" "quorate/bucket-key" }}
    {{- if and (hasKey $was $annotation) (not (get (default dict $.Values.backups.bucket) $key)) }}
      {{- fail (printf "this upgrade would drop backups.bucket.%s; add --reset-then-reuse-values, or to drop it on purpose, first run: kubectl annotate statefulset %s %s-" $key $name $annotation) }}
    {{- end }}
  {{- end }}
  {{- $generation := int (get $was "quorate/generation") }}
  {{- $members := int $.Values.members }}
  {{- $pods := int (default $members $.Values.pods) }}
  {{- $replicas := int .spec.replicas }}
  {{- if and (include "quorate.bucketUrl" $) (get $was "quorate/claims" | fromJson).backups.enabled }}
    {{- fail (printf "a bucket replaces the backup volumes, and Kubernetes cannot remove their claim template; see \"Move a running cluster to a bucket\" in the manual, which replaces the StatefulSet %s and keeps its pods" $name) }}
  {{- else if ne (get $was "quorate/claims") (include "quorate.claims" $) }}
    {{- fail (printf "Kubernetes cannot change the claim templates %s; keep these values, or see \"Enlarge the volumes\" in the manual" (get $was "quorate/claims")) }}
  {{- else if ne (get $was "quorate/domain") (include "quorate.domain" $) }}
    {{- fail (printf "the members are named after %s; keep clusterDomain, or if the cluster has never formed, run helm uninstall, delete the Secret %s-peers if the chart has generated it, and install again" (get $was "quorate/domain") $name) }}
  {{- else if lt (int $.Values.generation) $generation }}
    {{- fail (printf "the release is at generation %d; set generation=%d, or abandon an unfinished restore with helm rollback" $generation $generation) }}
  {{- else if gt (int $.Values.generation) $generation }}
    {{- if not $.Values.snapshot }}
      {{- $outcome := empty (include "quorate.bucketUrl" $) | ternary "would start empty" "does not restore the bucket by itself" }}
      {{- fail (printf "a new generation %s; set snapshot, or keep generation" $outcome) }}
    {{- end }}
  {{- else if and $.Values.snapshot (ne $.Values.snapshot (get $was "quorate/snapshot")) }}
    {{- fail (printf "snapshot is ignored while the cluster has data; to restore it, also set generation=%d" (add1 $generation)) }}
  {{- else if and $replicas (ne $pods $replicas) }}
    {{- if ne $members (int (get $was "quorate/members")) }}
      {{- fail (printf "the cluster has members=%s, and the running pods must learn of a new size first; set members=%d,pods=%d, and see \"Resize\" in the manual" (get $was "quorate/members") $members $replicas) }}
    {{- else if ne .status.currentRevision .status.updateRevision }}
      {{- fail (printf "the number of pods cannot change during a rolling update; see kubectl rollout status statefulset/%s" $name) }}
    {{- end }}
    {{- range untilStep $pods $replicas 1 }}
      {{- $pod := printf "%s-%d" $name . }}
      {{- if include "quorate.isReady" (lookup "v1" "Pod" $.Release.Namespace $pod) }}
        {{- fail (printf "%s is still a voter, or was removed only seconds ago, and stopping a voter would endanger the quorum; see \"Resize\" in the manual" $pod) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $rolls := and (ne (get $was "quorate/pod-checksum") (include "quorate.podChecksum" $)) (ne .spec.updateStrategy.type "OnDelete") }}
  {{- if and $rolls (eq (int $.Values.generation) $generation) }}
    {{- /* A rolling update begins with the highest number, and does not wait for unready pods with lower numbers. */}}
    {{- $unready := "" }}
    {{- range until (int (min $pods $replicas)) }}
      {{- $pod := printf "%s-%d" $name . }}
      {{- $found := lookup "v1" "Pod" $.Release.Namespace $pod }}
      {{- if or (not (include "quorate.isReady" $found)) (dig "metadata" "deletionTimestamp" "" $found) }}
        {{- $unready = $pod }}
      {{- else if $unready }}
        {{- fail (printf "%s is not ready, so restarting %s would endanger the quorum; repair %s first, or see \"Upgrade while a pod is not ready\" in the manual" $unready $pod $unready) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes a pod, and is empty unless that is ready. */}}
{{- define "quorate.isReady" }}
{{- range dig "status" "conditions" list . }}
  {{- if and (eq .type "Ready") (eq .status "True") }}true{{ end }}
{{- end }}
{{- end }}

{{- define "quorate.schema" }}
{{- get (default dict .Values.settings) "database-schema" | default "quorate" }}
{{- end }}
