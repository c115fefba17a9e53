{{/* Rejects a release that strangers could use, unless that was asked for. */}}
{{- define "rowan.accessChecks" -}}
{{- $client := .Values.tls.client }}
{{- $peer := .Values.tls.peer }}
{{- $ownClient := printf "tls.client.allowedHostname=%s" (include "rowan.clientHostname" .) }}
{{- range $side, $tls := dict "client" $client "peer" $peer }}
{{- if and (eq $tls.source "generated") (not $.Values.live.visible) }}
{{- $settings := ternary (printf "certManager with %s, or secret with tls.client.clientCertAuth=true" $ownClient) "certManager or secret" (eq $side "client") }}
{{- fail (printf "Helm can't see the cluster, as under Argo CD or helm template, so generated certificates would change at every sync: expected tls.%s.source %s. To keep a release that has no TLS as it is, set allowUnauthenticated=true and, unless you have already chosen them, quota.policy=alarm and persistence.size=8Gi under quorum or file" $side $settings) }}
{{- end }}
{{- end }}
{{- if not .Values.allowUnauthenticated }}
{{- if not (or $client.clientCertAuth (include "rowan.rootSecret" .)) }}
{{- $remedy := ternary "tls.client.source=generated" "tls.client.clientCertAuth=true" (eq $client.source "none") }}
{{- fail (printf "anyone who can connect could read and write everything: expected allowUnauthenticated=true to accept that, which keeps running clients connected. To close the release instead, set %s or auth.rootPasswordSecretName, and give the clients their credentials" $remedy) }}
{{- end }}
{{- if and (eq .Values.mode "quorum") (not (include "rowan.peerCertificates" .)) }}
{{- fail (printf "tls.peer.source is %s, so anyone who can connect could join as a member: expected allowUnauthenticated=true to accept that, or generated, certManager or secret for a new quorum" $peer.source) }}
{{- end }}
{{- end }}
{{- if and (.Values.follow).certSecretName (not $client.clientCertAuth) }}
{{- fail "follow.certSecretName is set, so anonymous clients would get that certificate's access to the source: expected TLS with tls.client.clientCertAuth true" }}
{{- end }}
{{- if and $client.allowedHostname (not $client.clientCertAuth) }}
{{- fail (printf "tls.client.allowedHostname is %s, but client certificates aren't required: expected \"\", or tls.client.clientCertAuth true" $client.allowedHostname) }}
{{- end }}
{{- if and (eq $client.source "generated") (or $client.caSecretName $client.allowedHostname) }}
{{- fail "tls.client.caSecretName or allowedHostname is set, which would reject the generated client certificate: expected tls.client.source secret or certManager" }}
{{- end }}
{{- end }}
