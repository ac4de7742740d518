apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
data: {{- include "gatehouse.files" . | nindent 2 }}
