apiVersion: v1
kind: Service
metadata:
  name: {{ include "lanternist.name" . }}
  {{- include "lanternist.metadata" . | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "lanternist.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "lanternist.name" . }}-pods
  {{- include "lanternist.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # a pod may need an apply to become ready
  selector:
    {{- include "lanternist.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
