{{/*
Rejects upgrades that would lose or split the store, by comparing the values with the live objects.
Helm finds no objects if it has no cluster, as under Argo CD. mode.yaml and the server's
--initial-cluster-state=auto protect the store there.
*/}}
{{- define "rowan.upgradeChecks" -}}
{{- if .Release.IsUpgrade }}
{{- $name := include "rowan.fullname" . }}
{{- range $mode, $_ := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-mode" $name)).data }}
{{- if ne $mode $.Values.mode }}
{{- include "rowan.refuseMode" (list $ $mode) }}
{{- end }}
{{- end }}
{{- range $kind := list "Deployment" "StatefulSet" }}
{{- range (lookup "apps/v1" $kind $.Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- $isRowan := has "rowan" (splitList " " (include "rowan.containerNames" .)) }}
{{- $inRelease := eq (get (.metadata.annotations | default dict) "meta.helm.sh/release-name") $.Release.Name }}
{{- /* In a parent chart, the release also has workloads that this chart doesn't replace. */}}
{{- $sameChart := regexMatch (printf "^%s-[0-9]+[.]" $.Chart.Name) (get $labels "helm.sh/chart") }}
{{- $sameName := and $isRowan (eq (get $labels "app.kubernetes.io/name") (include "rowan.name" $)) }}
{{- if and $inRelease (or $.Chart.IsRoot $sameChart $sameName) }}
{{- if not $isRowan }}
{{- fail (printf "the %s %s isn't Rowan's, and its data would be abandoned: install Rowan under another name, and mirror it with follow.urls" $kind .metadata.name) }}
{{- else if eq $kind "Deployment" }}
{{- if ne $.Values.mode "database" }}
{{- include "rowan.refuseMode" (list $ "database") }}
{{- end }}
{{- else if ne .metadata.name $name }}
{{- fail (printf "the StatefulSet %s would be replaced by %s, which has new, empty volumes: expected the previous nameOverride and fullnameOverride" .metadata.name $name) }}
{{- else }}
{{- include "rowan.checkStatefulSet" (list $ .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rowan.containerNames" -}}
{{- range .spec.template.spec.containers }}{{ .name }} {{ end }}
{{- end }}

{{- define "rowan.refuseMode" -}}
{{- fail (printf "mode is %s, but this release stores its data in %s mode, and would start empty: expected %s. To change the mode, install a second release and move the data; see the chart's README" (index . 0).Values.mode (index . 1) (index . 1)) }}
{{- end }}

{{/* The argument is a list of the root context and the live StatefulSet. */}}
{{- define "rowan.checkStatefulSet" -}}
{{- $root := index . 0 }}
{{- $live := index . 1 }}
{{- $members := list }}
{{- range $live.spec.template.spec.containers }}
{{- range .args }}
{{- if and (not $members) (hasPrefix "--initial-cluster=" .) }}
{{- $members = trimPrefix "--initial-cluster=" . | splitList "," }}
{{- end }}
{{- end }}
{{- end }}
{{- $mode := ternary "file" "quorum" (empty $members) }}
{{- if ne $root.Values.mode $mode }}
{{- include "rowan.refuseMode" (list $root $mode) }}
{{- end }}
{{- $size := (first $live.spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- $wanted := (include "rowan.persistence" $root | fromYaml).size }}
{{- /* Kubernetes normalizes sizes, such as 1024Mi to 1Gi, so only those with the same unit are compared. */}}
{{- if and (ne $size $wanted) (eq (regexReplaceAll "^[0-9]+" $size "") (regexReplaceAll "^[0-9]+" $wanted "")) }}
{{- fail (printf "%s.persistence.size is %s, but Kubernetes can't resize a StatefulSet's volumes: expected %s. See \"Grow a volume\" in the chart's README" $mode $wanted $size) }}
{{- end }}
{{- /* A StatefulSet without pods is being restored, which may change the members. */}}
{{- if and $members (gt (int $live.spec.replicas) 0) }}
{{- include "rowan.checkMembers" (list $root $members) }}
{{- end }}
{{- end }}

{{/* The argument is a list of the root context and the entries of the live --initial-cluster. */}}
{{- define "rowan.checkMembers" -}}
{{- $root := index . 0 }}
{{- $members := index . 1 }}
{{- $wanted := include "rowan.initialCluster" $root | splitList "," }}
{{- if ne (first $members) (first $wanted) }}
{{- fail (printf "the members know each other by URLs such as %s, which would become %s: expected the previous tls.peer.source and clusterDomain. To change them, restore a snapshot" (first $members) (first $wanted)) }}
{{- end }}
{{- if gt (len $wanted) (add1 (len $members)) }}
{{- fail (printf "replicas is %d, but the quorum has %d members, and grows by one at a time: expected at most %d, after etcdctl member add" (len $wanted) (len $members) (add1 (len $members))) }}
{{- end }}
{{- $ready := list }}
{{- range $i := until (len $members) }}
{{- $pod := lookup "v1" "Pod" $root.Release.Namespace (printf "%s-%d" (include "rowan.fullname" $root) $i) }}
{{- range ($pod.status).conditions }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
{{- $ready = append $ready $i }}
{{- end }}
{{- end }}
{{- end }}
{{- if lt (len $wanted) (len $members) }}
{{- include "rowan.checkShrink" (list $root (len $members) $ready) }}
{{- else }}
{{- include "rowan.checkRestart" (list $root (len $members) $ready) }}
{{- end }}
{{- end }}

{{/*
The argument is a list of the root context, the number of members and the ordinals of the ready pods.
A removed member exits, so a pod that is ready is still a member. A pod that isn't ready may merely be
down, so the remaining pods must all be ready, which proves that they have a majority without it.
*/}}
{{- define "rowan.checkShrink" -}}
{{- $root := index . 0 }}
{{- $size := index . 1 }}
{{- $ready := index . 2 }}
{{- $wanted := include "rowan.initialCluster" $root | splitList "," | len }}
{{- $forced := regexMatch "--force-new-cluster" (join " " $root.Values.extraArgs) }}
{{- range $i := until $size }}
{{- $pod := printf "%s-%d" (include "rowan.fullname" $root) $i }}
{{- if and (has $i $ready) (ge $i $wanted) }}
{{- fail (printf "replicas is %d, but %s is still a member, and the quorum needs its vote: run etcdctl member remove first, and wait until that pod is no longer ready" $wanted $pod) }}
{{- else if and (not (has $i $ready)) (lt $i $wanted) (not $forced) }}
{{- fail (printf "replicas is %d, but %s isn't ready, so the dropped pods may have data that it lacks: expected %d. If the majority is lost, see the chart's README; if the quorum has never served, reinstall it" $wanted $pod $size) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The argument is that of rowan.checkShrink. Kubernetes restarts the pods from the last to the first,
and ignores whether the earlier ones are ready.
*/}}
{{- define "rowan.checkRestart" -}}
{{- $root := index . 0 }}
{{- $ready := index . 2 }}
{{- $bareMajority := eq (len $ready) (add1 (div (index . 1) 2)) }}
{{- if and $bareMajority (ne (toString ($root.Values.updateStrategy).type) "OnDelete") }}
{{- range $i := until (last $ready) }}
{{- if not (has $i $ready) }}
{{- fail (printf "%s-%d isn't ready, so restarting another pod would stop the quorum: repair it first. If this upgrade is the repair, see \"Upgrade while a member is down\" in the chart's README" (include "rowan.fullname" $root) $i) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
