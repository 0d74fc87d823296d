{{- /* Refuses values that the schema cannot check, or cannot explain. Renders nothing. */}}
{{- $name := include "catena.name" . }}
{{- $hosts := int .Values.hosts }}

{{- if not .Values.image.repository }}
{{- fail "image.repository is not set. No image is published: build one and push it to your registry (docs/guides/containers.md)" }}
{{- end }}

{{- if eq $hosts 2 }}
{{- fail "hosts is 2, but two hosts cannot keep a quorum when one fails: use 1, or 3 and more" }}
{{- end }}

{{- /* Kubernetes appends 11 characters to the name in a label of at most 63. */}}
{{- if gt (len $name) 52 }}
{{- fail (printf "the name %s has more than 52 characters: use a shorter release name" $name) }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int .spec.replicas }}
{{- if and (lt $hosts $running) (lt $hosts 3) }}
{{- fail (printf "hosts cannot go from %d to %d: the masters would lose their quorum" $running $hosts) }}
{{- else if and (lt $hosts $running) (not $.Values.allowScaleDown) }}
{{- fail (printf "going from %d to %d hosts removes pods that may hold data: drain them, then set allowScaleDown=true" $running $hosts) }}
{{- end }}

{{- /* A rolling update of parallel pods waits only for the pods that it has already replaced. */}}
{{- $ready := int (.status.readyReplicas | default 0) }}
{{- if and (gt $ready 0) (lt $ready $running) (not $.Values.allowUnreadyUpgrade) }}
{{- fail (printf "only %d of %d pods are ready, and an upgrade may stop another: wait, or set allowUnreadyUpgrade=true" $ready $running) }}
{{- end }}
{{- end }}
