{{- define "lanternist.name" -}}
{{ .Release.Name }}{{ if not (contains "lanternist" .Release.Name) }}-lanternist{{ end }}
{{- end }}

{{- define "lanternist.instance" -}}
app.kubernetes.io/name: lanternist
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{/* Selects the daemons, and not the pods of Jobs. */}}
{{- define "lanternist.selector" -}}
{{ include "lanternist.instance" . }}
app.kubernetes.io/component: daemon
{{- end }}

{{- define "lanternist.metadata" -}}
namespace: {{ quote .Release.Namespace }}
labels:
  {{- include "lanternist.instance" . | nindent 2 }}
  app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Each daemon has a DNS name in this domain. */}}
{{- define "lanternist.domain" -}}
{{ include "lanternist.name" . }}-pods.{{ .Release.Namespace }}.svc
{{- end }}
