{{/*
Fills in the values whose default depends on the release, and must precede their use. A new release
gets the safe choice, and an existing one keeps what it has. Helm finds no objects if it has no
cluster, as under Argo CD. A value must then be set if a wrong guess could lock out clients.
*/}}
{{- define "rowan.resolve" -}}
{{- if not (hasKey .Values "live") }}
{{- $name := include "rowan.fullname" . }}
{{- $namespace := .Release.Namespace }}
{{- $workload := lookup "apps/v1" (ternary "Deployment" "StatefulSet" (eq .Values.mode "database")) $namespace $name }}
{{- $live := dict "visible" (not (empty (lookup "apps/v1" "StatefulSet" $namespace ""))) "pod" (($workload.spec).template).spec }}
{{- if and (not $workload) (ne .Values.mode "database") }}
{{- /* Pods outlive their StatefulSet while a volume is grown, and volumes outlive the release. */}}
{{- $_ := set $live "pod" (lookup "v1" "Pod" $namespace (printf "%s-0" $name)).spec }}
{{- $_ = set $live "claim" (lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name)).spec }}
{{- end }}
{{- range ($workload.spec).volumeClaimTemplates }}
{{- $_ := set $live "claim" .spec }}
{{- end }}
{{- $_ := set $live "flags" dict }}
{{- range ($live.pod).containers }}
{{- if eq .name "rowan" }}
{{- range .args }}
{{- $flag := splitn "=" 2 . }}
{{- $_ = set $live.flags $flag._0 ($flag._1 | default "true") }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ = set .Values "live" $live }}
{{- include "rowan.resolveSource" (list . "client" (include "rowan.generatedSecret" .)) }}
{{- include "rowan.resolveSource" (list . "peer" (include "rowan.generatedPeerSecret" .)) }}
{{- include "rowan.resolveClients" . }}
{{- include "rowan.resolveSpace" . }}
{{- end }}
{{- end }}

{{/* The argument is a list of the root context, "client" or "peer", and the name of the generated Secret. */}}
{{- define "rowan.resolveSource" -}}
{{- $root := index . 0 }}
{{- $side := index . 1 }}
{{- $secret := index . 2 }}
{{- $tls := get $root.Values.tls $side }}
{{- $live := $root.Values.live }}
{{- if not $tls.source }}
{{- $stored := lookup "v1" "Secret" $root.Release.Namespace $secret }}
{{- $generated := not $root.Values.allowUnauthenticated }}
{{- if $live.pod }}
{{- $generated = contains (quote $secret) (toJson $live.pod.volumes) }}
{{- if and $generated (not $stored) }}
{{- fail (printf "the Secret %s is missing, and new certificates would lock out those who have the old ones: restore it, or set tls.%s.source to generated to replace them" $secret $side) }}
{{- end }}
{{- else if $live.claim }}
{{- $generated = not (empty $stored) }}
{{- end }}
{{- $needed := or (eq $side "client") (eq $root.Values.mode "quorum") }}
{{- $_ := set $tls "source" (ternary "generated" "none" (and $generated $needed)) }}
{{- end }}
{{- end }}

{{- define "rowan.resolveClients" -}}
{{- $client := .Values.tls.client }}
{{- $live := .Values.live }}
{{- if not (kindIs "bool" $client.clientCertAuth) }}
{{- $required := or (eq $client.source "generated") (not (empty $client.allowedHostname)) }}
{{- if and (not $required) (ne $client.source "none") }}
{{- $new := and $live.visible (not $live.pod) (not .Values.allowUnauthenticated) (not (include "rowan.rootSecret" .)) }}
{{- $required = or $new (hasKey $live.flags "--client-cert-auth") }}
{{- end }}
{{- $_ := set $client "clientCertAuth" $required }}
{{- end }}
{{- /* An issuer may be shared with other teams, so its CA alone doesn't identify this release's clients. */}}
{{- if and $client.clientCertAuth (eq $client.source "certManager") (not $client.caSecretName) (not $client.allowedHostname) }}
{{- $own := include "rowan.clientHostname" . }}
{{- if or (not $live.visible) (and (hasKey $live.flags "--client-cert-auth") (ne (get $live.flags "--client-cert-allowed-hostname") $own)) }}
{{- fail (printf "tls.client.allowedHostname is empty, so any certificate from the issuer would open this store: expected %s, for which the chart issues a certificate, or \"*\" to keep accepting all of them" $own) }}
{{- end }}
{{- $_ := set $client "allowedHostname" $own }}
{{- end }}
{{- end }}

{{- define "rowan.resolveSpace" -}}
{{- $live := .Values.live }}
{{- $quota := .Values.quota | default dict }}
{{- $_ := set .Values "quota" $quota }}
{{- $defaultsToFair := not (or $quota.policy $live.pod) }}
{{- $_ = set $quota "policy" (ternary "fair" ($quota.policy | default (get $live.flags "--quota-policy")) $defaultsToFair) }}
{{- if ne .Values.mode "database" }}
{{- $volume := (get .Values .Values.mode).persistence }}
{{- $needed := include "rowan.volumeGib" . | int }}
{{- $_ = set $volume "size" ($volume.size | default ((($live.claim).resources).requests).storage | default (printf "%dGi" (max 8 $needed))) }}
{{- if and $defaultsToFair (lt (include "rowan.gib" $volume.size | float64) (float64 $needed)) }}
{{- fail (printf "%s.persistence.size is %s, but the quota needs a volume of %dGi: expected that size, a smaller quota.bytes, or quota.policy alarm" .Values.mode $volume.size $needed) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The size of a volume that fits the quota and the history, by the table in docs/choose.md. */}}
{{- define "rowan.volumeGib" -}}
{{- $store := include "rowan.gib" .Values.quota.bytes | float64 | default 2.0 }}
{{- $history := 0.0 }}
{{- if (.Values.history).retention }}
{{- $history = include "rowan.gib" .Values.history.quota | float64 | default 2.0 }}
{{- end }}
{{- $logs := ternary 1.3125 0.3125 (eq .Values.mode "quorum") }}
{{- addf (mulf $store (ternary 4.25 2.25 (eq .Values.quota.policy "fair"))) (mulf $history 3.05) $logs | ceil }}
{{- end }}

{{/* Converts a size of Rowan or Kubernetes to GiB. An empty or negative size is 0. */}}
{{- define "rowan.gib" -}}
{{- $size := ternary . (toString (int64 .)) (kindIs "string" .) }}
{{- $units := dict "Ki" 1024.0 "Mi" 1048576.0 "Gi" 1073741824.0 "Ti" 1099511627776.0 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 }}
{{- divf (mulf (regexFind "^[0-9.]+" $size | float64) (get $units (regexFind "[kKMGT]i?" $size) | default 1.0)) 1073741824 }}
{{- end }}
