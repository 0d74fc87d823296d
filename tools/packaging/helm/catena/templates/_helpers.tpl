{{/* The name of the StatefulSet and of the S3 Service, and the prefix of all other names. */}}
{{- define "catena.name" -}}
{{ .Release.Name }}{{ if not (contains "catena" .Release.Name) }}-catena{{ end }}
{{- end }}

{{- define "catena.selector" -}}
app.kubernetes.io/name: catena
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "catena.labels" -}}
{{ include "catena.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "catena.secretName" -}}
{{ .Values.existingSecret | default (include "catena.name" .) }}
{{- end }}

{{/* The DNS domain of the pods. A pod keeps its name there when its address changes. */}}
{{- define "catena.domain" -}}
{{ include "catena.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Lists only the first three pods, so that adding a pod does not restart the others. */}}
{{- define "catena.peers" -}}
{{- range $i := until (int (min 3 .Values.hosts)) -}}
{{ if $i }},{{ end }}{{ include "catena.name" $ }}-{{ $i }}.{{ include "catena.domain" $ }}
{{- end }}
{{- end }}

{{- define "catena.buckets" -}}
{{- range $i, $bucket := .Values.buckets -}}
{{ if $i }},{{ end }}{{ .name }}{{ if .objectLock }}:object-lock{{ else if .versioning }}:versioning{{ end }}
{{- end }}
{{- end }}

{{/* The kubelet expands $(KEY_SECRET_N), so the StatefulSet contains no secret. */}}
{{- define "catena.accessKeys" -}}
{{- range $i, $key := .Values.accessKeys }}
{{- $grants := list }}
{{- range $bucket, $right := .grants }}{{ $grants = append $grants (printf "%s:%s" $bucket $right) }}{{ end -}}
{{ if $i }};{{ end }}{{ .id }} $(KEY_SECRET_{{ $i }}) {{ join "," $grants }}
{{- end }}
{{- end }}

{{/* The metrics port of each process by name, as YAML. Empty if metrics are off. */}}
{{- define "catena.metricsPorts" -}}
{{- if or .Values.metrics.enabled .Values.metrics.serviceMonitor.enabled -}}
gateway: 8334
master: 8340
{{- range $i := until (int .Values.volumes.count) }}
node-{{ $i }}: {{ add 8341 $i }}
{{- end }}
{{- end }}
{{- end }}
