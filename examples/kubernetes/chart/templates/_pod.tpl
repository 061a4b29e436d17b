{{/* What the pods of daemons and Jobs share. It ends with the volumes, so that a caller can add one. */}}
{{- define "lanternist.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $key, $value := pick .Values "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" "affinity" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
volumes:
  - {name: config, configMap: {name: {{ include "lanternist.name" . }}}}
  - {name: tmp, emptyDir: {}}
  {{- range .Values.volumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* What their containers share. The arguments are the root, and the host of http.listen. */}}
{{- define "lanternist.container" -}}
{{- $host := last . }}
{{- with first . -}}
{{- $image := .Values.image -}}
name: lanternist
{{- if $image.digest }}
image: {{ print $image.repository "@" $image.digest | quote }}
{{- else }}
image: {{ print $image.repository ":" ($image.tag | default .Chart.AppVersion) | quote }}
{{- end }}
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
envFrom:
  - secretRef: {name: {{ quote .Values.secret }}}
env:
  - {name: LANTERNIST_CONFIG, value: /etc/lanternist/lanternist.yaml}
  - {name: DAEMON_ADDRESS, value: "{{ $host }}:8080"}
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  {{- /* A certificate needs a name. Otherwise the address is better, because DNS is outdated after a restart. */}}
  {{- if eq (include "lanternist.scheme" .) "HTTPS" }}
  - {name: POD_URL, value: "https://$(POD_NAME).{{ include "lanternist.domain" . }}:8080"}
  {{- else }}
  - {name: POD_URL, value: "http://$(POD_IP):8080"}
  {{- end }}
  {{- range .Values.env }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: config, mountPath: /etc/lanternist, readOnly: true}
  - {name: state, mountPath: /var/lib/lanternist}
  - {name: tmp, mountPath: /tmp}
  {{- range .Values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
{{- end }}
