apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
spec:
  replicas: 3
  serviceName: {{ .Release.Name }}-peers
  # No node is ready without a majority, so none may wait for another before it starts.
  podManagementPolicy: Parallel
  # A rollout goes on when the new pod is ready, which it is only once its node votes. Nothing here finalises an upgrade.
  updateStrategy:
    type: RollingUpdate
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels: {{- include "gatehouse.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "gatehouse.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "gatehouse.files" . | sha256sum | quote }}
    spec:
      {{- include "gatehouse.pod" . | nindent 6 }}
      # As long as the systemd unit allows: a node saves its galleries when it stops.
      terminationGracePeriodSeconds: 300
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.topologyKey }}
              labelSelector:
                matchLabels: {{- include "gatehouse.labels" . | nindent 18 }}
      containers:
        - {{- include "gatehouse.container" . | nindent 10 }}
          {{- if .Values.zones }}
          args: [run, --config, "/etc/gatehouse/$(POD_NAME).yaml"]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          {{- end }}
          ports:
            - {name: https, containerPort: 8443}
            - {name: peer, containerPort: 8444}
          # /livez says only that the process answers: a restart mends no lost majority, seal or GPU. It is silent while a
          # node opens or repairs its data, which a kill would only begin again, so a start may take a day.
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 15
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          # The service needs a moment to stop sending new connections.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
      volumes: {{- include "gatehouse.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    {{- range $name, $volume := .Values.storage }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $volume.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $volume.size }}
    {{- end }}
