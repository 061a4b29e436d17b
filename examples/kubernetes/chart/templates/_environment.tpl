{{/*
The user's settings in the selected environment. Helm would read `no` as false, and round long numbers. So these get
the suffix __verbatim__, which makes them strings until lanternist.config removes it.
*/}}
{{- define "lanternist.settings" }}
  {{- $c := regexReplaceAll `(?i)[\s\[{,](y|n|yes|no|on|off|-?\d[\d.]*)\b` .Values.config "${0}__verbatim__" | fromYaml }}
  {{- $own := dict }}
  {{- range $name, $settings := $c.environments }}
    {{- if eq (replace "__verbatim__" "" $name) $.Values.environment }}
      {{- $own = $settings | default dict }}
    {{- end }}
  {{- end }}
  {{- range list $c $own }}
    {{- if kindIs "slice" .views }}
      {{- $_ := set . "views" (dict "files" .views) }}
    {{- end }}
  {{- end }}
  {{- include "lanternist.merge" (list $c $own "") }}
  {{- omit $c "environments" | toYaml }}
{{- end }}

{{/* Merges as the daemon does. The arguments are the common settings, those of an environment, and their path. */}}
{{- define "lanternist.merge" }}
  {{- $common := first . }}
  {{- range $key, $value := index . 1 }}
    {{- $old := index $common $key }}
    {{- if and (kindIs "map" $old) (kindIs "map" $value) }}
      {{- include "lanternist.merge" (list $old $value (print (last $) $key ".")) }}
    {{- else if and (kindIs "invalid" $value) (not (kindIs "invalid" $old)) }}
      {{- fail (print "config: " (last $) $key " has no value, but an environment cannot remove a setting") }}
    {{- else }}
      {{- $_ := set $common $key $value }}
    {{- end }}
  {{- end }}
{{- end }}
