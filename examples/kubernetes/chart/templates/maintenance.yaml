{{- if .Values.maintenance }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "lanternist.name" . }}-maintenance
  {{- include "lanternist.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade   # a rollback does not repeat the command
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 4   # the command is refused until the daemons have stopped
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ merge (include "lanternist.instance" . | fromYaml) .Values.podLabels | toJson }}
    spec:
      restartPolicy: Never
      {{- include "lanternist.pod" . | nindent 6 }}
        - {name: state, persistentVolumeClaim: {claimName: state-{{ include "lanternist.name" . }}-0}}
      containers:
        - args: {{ toJson .Values.maintenance }}
          {{- include "lanternist.container" (list . "0.0.0.0") | nindent 10 }}
          resources: {{ toJson .Values.resources }}
{{- end }}
