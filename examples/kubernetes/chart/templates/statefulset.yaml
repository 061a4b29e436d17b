{{- $scheme := include "lanternist.scheme" . -}}
{{- $several := gt (int .Values.replicas) 1 -}}
{{- $kubernetes := .Capabilities.KubeVersion.Version -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "lanternist.name" . }}
  {{- include "lanternist.metadata" . | nindent 2 }}
spec:
  replicas: {{ if .Values.maintenance }}0{{ else }}{{ .Values.replicas }}{{ end }}
  {{- if .Values.cluster }}
  minReadySeconds: 30   # a restarted pod catches up before an update stops the next
  {{- end }}
  serviceName: {{ include "lanternist.name" . }}-pods
  podManagementPolicy: Parallel   # a broken pod does not keep the others from starting
  selector:
    matchLabels:
      {{- include "lanternist.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "lanternist.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "lanternist.restartHash" .)) .Values.podAnnotations | toJson }}
    spec:
      terminationGracePeriodSeconds: 60   # a stop takes up to 45 seconds, after the sleep below
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "lanternist.selector" . | nindent 14 }}
      {{- include "lanternist.pod" . | nindent 6 }}
      containers:
        - args: [run]
          {{- include "lanternist.container" (list . "0.0.0.0") | nindent 10 }}
          resources: {{ toJson .Values.resources }}
          ports:
            - {name: http, containerPort: 8080}
          # /healthz answers during the first load and without Postgres, so neither restarts the pod.
          startupProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: {{ quote .Values.readinessPath }}, port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            {{- if and $several (semverCompare "<1.34.0-0" $kubernetes) }}
            initialDelaySeconds: 30   # with Parallel, these versions ignore minReadySeconds
            {{- end }}
          {{- /* Older versions have no such action, and the image has no program that sleeps. */}}
          {{- if and $several (semverCompare ">=1.30.0-0" $kubernetes) }}
          lifecycle:
            preStop:
              sleep: {seconds: 5}   # the port stays open until the Service leads only to the other pods
          {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
