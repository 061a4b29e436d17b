{{- if and (int .Values.replicas) (not .Values.maintenance) }}
{{- if .Values.apply.prepare }}
{{- include "lanternist.applyJob" (list . "prepare") }}
{{- end }}
{{- if .Values.apply.enabled }}
{{- include "lanternist.applyJob" (list . "apply") }}
{{- end }}
{{- end }}

{{- /* The arguments are the root, and the Job: prepare or apply. Migrations have a weight between theirs. */}}
{{- define "lanternist.applyJob" }}
{{- $job := last . }}
{{- with first . }}
{{- $name := include "lanternist.name" . }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $job }}
  {{- include "lanternist.metadata" . | nindent 2 }}
  annotations:
    {{- if eq $job "prepare" }}
    helm.sh/hook: post-upgrade   # not earlier, because the daemon needs the new ConfigMap
    helm.sh/hook-weight: "-10"
    {{- else }}
    helm.sh/hook: post-upgrade,post-rollback
    {{- end }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 3   # a restart of the daemon interrupts the command
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}   # a mistake in the files
        onPodConditions: []   # the schema of Kubernetes 1.26 requires the key
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ merge (include "lanternist.instance" . | fromYaml) .Values.podLabels | toJson }}
    spec:
      restartPolicy: Never
      {{- include "lanternist.pod" . | nindent 6 }}
        - {name: state, emptyDir: {}}
      containers:
        - args: [apply, --await-files={{ .Values.apply.awaitFiles }}{{ if eq $job "prepare" }}, --prepare, --wait{{ else if .Values.apply.wait }}, --wait{{ end }}]
          {{- /* All requests go to one pod, because the others may still have the old files. */}}
          {{- include "lanternist.container" (list . (print $name "-0." (include "lanternist.domain" .))) | nindent 10 }}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {cpu: 500m, memory: 256Mi}
{{- end }}
{{- end }}
