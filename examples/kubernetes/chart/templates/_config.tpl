{{/* The user's configuration, with the paths and addresses of a pod. Its text is the same in all pods and Jobs. */}}
{{- define "lanternist.config" }}
  {{- $c := include "lanternist.settings" . | fromYaml }}
  {{- range list "journal" "mirror" "control" "http" }}
    {{- $_ := set $c . (get $c . | default dict) }}
  {{- end }}
  {{- $_ := set $c.http "listen" "${DAEMON_ADDRESS}" }}
  {{- $_ := set $c.http "token" ($c.http.token | default "${LANTERNIST_TOKEN}") }}
  {{- $_ := set $c.mirror "dir" "/var/lib/lanternist/mirror" }}
  {{- $_ := set $c.control "dir" "/var/lib/lanternist/control" }}
  {{- with ($c.privacy).keys }}
    {{- $_ := set . "dir" "/var/lib/lanternist/keys" }}
  {{- end }}
  {{- if .Values.cluster }}
    {{- $_ := set $c.journal "url" ($c.journal.url | default ($c.source).url) }}
    {{- $_ := set $c "cluster" (merge (dict "node" "${POD_NAME}") ($c.cluster | default dict) (dict "address" "${POD_URL}")) }}
  {{- end }}
  {{- if $c.journal.url }}
    {{- $_ := unset $c.journal "dir" }}
  {{- else }}
    {{- $_ := set $c.journal "dir" "/var/lib/lanternist/journal" }}
  {{- end }}
  {{- if .Values.views }}
    {{- $_ := set $c "views" (set ($c.views | default dict) "files" (list "*.view.yaml")) }}
  {{- end }}
  {{- toYaml $c | replace "__verbatim__" "" }}
{{- end }}

{{/*
A hash of what restarts the pods when it changes. Views never do. A cluster restarts only for settings in which nodes
may differ: if all its nodes started with other shared settings, none could lead. A single daemon starts before the Jobs,
and applies files that fit. So with apply.prepare, it does not restart for what changes together with views.
*/}}
{{- define "lanternist.restartHash" }}
  {{- $c := include "lanternist.config" . | fromYaml }}
  {{- if .Values.cluster }}
    {{- pick $c "http" "log" "mirror" "snapshot" "telemetry" "deadletters" | toJson | sha256sum }}
  {{- else }}
    {{- $files := .Values.files }}
    {{- if .Values.apply.prepare }}
      {{- $_ := set $c "source" (omit ($c.source | default dict) "tables" "exclude_columns") }}
      {{- $_ := set $c "events" (omit ($c.events | default dict) "consumers" "contracts" "folds" "outbox" "processes" "rules") }}
      {{- $_ := set $c "access" (hasKey $c "access") }}
      {{- range $name := keys $files }}
        {{- if has (ext $name) (list ".yaml" ".yml" ".json") }}
          {{- $files = omit $files $name }}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- list $c $files | toJson | sha256sum }}
  {{- end }}
{{- end }}

{{- define "lanternist.scheme" }}
  {{- if ((include "lanternist.settings" . | fromYaml).http).tls_cert }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}
