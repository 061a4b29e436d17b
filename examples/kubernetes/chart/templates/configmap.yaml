apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lanternist.name" . }}
  {{- include "lanternist.metadata" . | nindent 2 }}
data:
  {{- $files := dict "lanternist.yaml" (include "lanternist.config" .) }}
  {{- range $name, $text := .Values.views }}
    {{- $_ := set $files (print $name ".view.yaml") $text }}
  {{- end }}
  {{- merge $files .Values.files | toYaml | nindent 2 }}
