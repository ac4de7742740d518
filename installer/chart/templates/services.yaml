# Clients reach the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "gatehouse.labels" . | nindent 4 }}
  ports:
    - {name: https, port: 8443}
    {{- range $name, $address := pick .Values.settings "capture" "console" }}
    - {name: {{ $name }}, port: {{ splitList ":" $address | last }}}
    {{- end }}
---
# The nodes must find each other in order to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "gatehouse.labels" . | nindent 4 }}
  ports:
    - {name: peer, port: 8444}
