{{- /* Reports the mistakes that values.schema.json cannot explain. It renders nothing. */}}
{{- $problems := list }}
{{- $config := include "lanternist.settings" . | fromYaml }}
{{- $environments := (fromYaml .Values.config).environments | default dict | keys | sortAlpha }}
{{- if and $environments (not (has .Values.environment $environments)) }}
  {{- $problems = append $problems (print "environment: set it to one of: " (join ", " $environments)) }}
{{- else if and .Values.environment (not $environments) }}
  {{- $problems = append $problems "environment: remove it, because the configuration has no environments" }}
{{- end }}
{{- if not .Values.secret }}
  {{- $problems = append $problems "secret: name the Secret that has DATABASE_URL and LANTERNIST_TOKEN" }}
{{- end }}
{{- if $config.Error }}
  {{- $problems = append $problems (print "config: " $config.Error "; pass the file's text: --set-file config=lanternist.yaml") }}
{{- else if not ($config.source).url }}
  {{- $problems = append $problems "config: source.url is missing; pass your configuration: --set-file config=lanternist.yaml" }}
{{- end }}
{{- if and ($config.views).files (not (or .Values.views .Values.files .Values.volumeMounts)) }}
  {{- $problems = append $problems "views: the configuration names view files; pass each: --set-file views.NAME=views/NAME.yaml" }}
{{- end }}
{{- if and (not .Values.cluster) (or (gt (int .Values.replicas) 1) (hasKey $config "cluster")) }}
  {{- $problems = append $problems "cluster: set it to true for several replicas, or for a configuration with a cluster section" }}
{{- end }}
{{- if not (or .Values.image.digest .Values.image.tag .Chart.AppVersion) }}
  {{- $problems = append $problems "image.tag: set it, or install the chart that `make release` writes" }}
{{- end }}
{{- range $name, $_ := .Values.files }}
  {{- if or (eq $name "lanternist.yaml") (hasSuffix ".view.yaml" $name) }}
    {{- $problems = append $problems (print "files: rename " $name ", or pass it in config or views") }}
  {{- end }}
{{- end }}
{{- if gt (len (include "lanternist.name" .)) 51 }}
  {{- $problems = append $problems "the release's name is too long; choose one of at most 40 characters" }}
{{- end }}
{{- if $problems }}
  {{- fail (print "\n" (join "\n" $problems)) }}
{{- end }}
