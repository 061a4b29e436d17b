{{- if gt (int .Values.replicas) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "lanternist.name" . }}
  {{- include "lanternist.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- if semverCompare ">=1.27.0-0" .Capabilities.KubeVersion.Version }}
  unhealthyPodEvictionPolicy: AlwaysAllow   # otherwise no node can be drained while no pod is ready
  {{- end }}
  selector:
    matchLabels:
      {{- include "lanternist.selector" . | nindent 6 }}
{{- end }}
