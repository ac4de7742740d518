apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
data:
  gatehouse.yaml: | {{- include "gatehouse.config" . | nindent 4 }}
