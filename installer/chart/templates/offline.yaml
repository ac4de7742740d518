{{- with .Values.offline.args }}
{{- $node := printf "%s-%d" $.Release.Name (int $.Values.offline.node) -}}
# It lacks the nodes' labels, so that no service sends it anything.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $.Release.Name }}-offline
  annotations:
    file: {{ quote $.Values.offline.file }}
spec:
  {{- include "gatehouse.pod" $ | nindent 2 }}
  restartPolicy: Never
  containers:
    - {{- include "gatehouse.container" $ | nindent 6 }}
        - {name: offline, mountPath: /etc/gatehouse-offline, readOnly: true}
      args: {{ toStrings . | toJson }}
  volumes:
    {{- include "gatehouse.volumes" $ | nindent 4 }}
    - name: offline
      downwardAPI:
        items:
          - {path: file, fieldRef: {fieldPath: "metadata.annotations['file']"}}
    {{- range $name, $_ := $.Values.storage }}
    - name: {{ $name }}
      persistentVolumeClaim:
        claimName: {{ $name }}-{{ $node }}
    {{- end }}
{{- end }}
