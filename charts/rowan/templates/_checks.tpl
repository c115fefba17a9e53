{{/* Rejects conflicting values, which the schema can't express. */}}
{{- define "rowan.checks" -}}
{{- $client := .Values.tls.client }}
{{- $peer := .Values.tls.peer }}
{{- if eq .Values.mode "database" }}
{{- if not .Values.database.secretName }}
{{- fail "database.secretName is empty: database mode needs the name of a Secret that contains the database URL (postgres://user:password@host:5432/database) under the key database.secretKey; quorum mode needs no database" }}
{{- end }}
{{- else if .Values.database.secretName }}
{{- fail (printf "database.secretName is %s, but %s mode uses no database: expected \"\", or mode database" .Values.database.secretName .Values.mode) }}
{{- end }}
{{- if and (ne .Values.mode "quorum") (ne $peer.source "none") }}
{{- fail (printf "tls.peer.source is %s, but %s mode has no peer connections: expected none, or mode quorum" $peer.source .Values.mode) }}
{{- end }}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
{{- fail "enabled is false, but the chart is being installed: that value needs \"condition: rowan.enabled\" in a parent chart's dependency" }}
{{- end }}
{{- if eq .Values.mode "file" }}
{{- if ne (include "rowan.replicas" .) "1" }}
{{- fail (printf "replicas is %v, but each pod would have a separate store in file mode: expected 1, or mode quorum" .Values.replicas) }}
{{- end }}
{{- end }}
{{- if (.Values.follow).urls }}
{{- if eq .Values.mode "quorum" }}
{{- fail "follow.urls is set, but a quorum can't be a mirror: expected mode file or database" }}
{{- end }}
{{- if include "rowan.rootSecret" . }}
{{- fail "follow.urls is set, but a mirror has no users: expected no root password until you have run rowan switch and emptied follow.urls" }}
{{- end }}
{{- else if or (.Values.follow).caSecretName (.Values.follow).certSecretName }}
{{- fail "follow.urls is empty, but other follow values are set: expected the source's client URLs" }}
{{- end }}
{{- if and (.Values.auth).rootPassword (.Values.auth).rootPasswordSecretName }}
{{- fail "auth.rootPassword and auth.rootPasswordSecretName are both set: expected only one of them" }}
{{- end }}
{{- if and (.Values.history).quota (not (.Values.history).retention) }}
{{- fail "history.quota is set, but there is no history: it needs history.retention" }}
{{- end }}
{{- range $name, $tls := dict "tls.client" $client "tls.peer" $peer }}
{{- if and (eq $tls.source "secret") (not $tls.secretName) }}
{{- fail (printf "%s.secretName is empty: %s.source secret needs the name of a Secret with tls.crt and tls.key" $name $name) }}
{{- end }}
{{- if and (ne $tls.source "secret") $tls.secretName }}
{{- fail (printf "%s.secretName is %s, but %s.source is %s: expected \"\", or %s.source secret" $name $tls.secretName $name $tls.source $name) }}
{{- end }}
{{- if and (eq $tls.source "certManager") (not $tls.certManager.issuerRef.name) }}
{{- fail (printf "%s.certManager.issuerRef.name is empty: %s.source certManager needs the name of an Issuer or ClusterIssuer" $name $name) }}
{{- end }}
{{- end }}
{{- if and $client.clientCertAuth (eq $client.source "none") }}
{{- fail "tls.client.clientCertAuth is true, but tls.client.source is none: client certificates require TLS; expected generated, secret or certManager" }}
{{- end }}
{{- if and $client.caSecretName (not $client.clientCertAuth) }}
{{- fail (printf "tls.client.caSecretName is %s, but client certificates aren't required: expected \"\", or tls.client.clientCertAuth true" $client.caSecretName) }}
{{- end }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" (include "rowan.fullname" .)) }}
{{- fail (printf "the name %s can't be that of a Service: expected letters, digits and dashes, starting with a letter; set fullnameOverride" (include "rowan.fullname" .)) }}
{{- end }}
{{- with .Values.restore }}
{{- if and .at (not .url) }}
{{- fail "restore.at is set, but restore.url is empty: expected the URL of the archive" }}
{{- end }}
{{- if and .url (or (ne $.Values.mode "database") ($.Values.follow).urls ($.Values.backup).restoreIfEmpty) }}
{{- fail "restore.url is set: expected mode database, without follow.urls and backup.restoreIfEmpty" }}
{{- end }}
{{- if and .url (eq (trimSuffix "/" .url) (trimSuffix "/" (toString ($.Values.backup).url))) }}
{{- fail "restore.url equals backup.url, but an earlier state can't continue its archive: expected a new prefix in backup.url" }}
{{- end }}
{{- end }}
{{- with .Values.backup }}
{{- $access := or .credentialsSecretName .keySecretName (.s3).endpoint (.s3).pathStyle (.s3).caSecretName }}
{{- if and (not .url) (or .restoreIfEmpty (.s3).kmsKeyId (and $access (not ($.Values.restore).url))) }}
{{- fail "backup.url is empty, but other backup values are set: expected s3://bucket/prefix or file:///directory" }}
{{- end }}
{{- if and .restoreIfEmpty ($.Values.follow).urls }}
{{- fail "backup.restoreIfEmpty is true, but a mirror gets its data from follow.urls: expected false" }}
{{- end }}
{{- if and .restoreIfEmpty (eq $.Values.mode "quorum") }}
{{- fail "backup.restoreIfEmpty is true, but a quorum must be restored manually: expected false, or mode database or file" }}
{{- end }}
{{- end }}
{{- with .Values.compaction }}
{{- if and (eq (toString .mode) "revision") (kindIs "string" .retention) (not (regexMatch "^[0-9]*$" (toString .retention))) }}
{{- fail (printf "compaction.retention is %s, but compaction.mode is revision: expected a number of revisions" .retention) }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
{{- if and (hasPrefix "--force-new-cluster" .) (gt (int (include "rowan.replicas" $)) 1) }}
{{- fail "extraArgs has --force-new-cluster, which would turn each member into a separate cluster: expected with replicas 1 only" }}
{{- end }}
{{- end }}
{{- if and $peer.allowedCommonName (not (include "rowan.peerCertificates" .)) }}
{{- fail (printf "tls.peer.allowedCommonName is %s, but tls.peer.source is %s: expected \"\", or tls.peer.source secret or certManager" $peer.allowedCommonName $peer.source) }}
{{- end }}
{{- end }}
