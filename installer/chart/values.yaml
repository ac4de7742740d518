# The image, in your own registry, with its tag or digest. Required.
image: ""
imagePullSecrets: []

# The name of a Secret whose key "secret" has at least 32 random characters. You create it, so uninstalling leaves it. Required.
peersSecret: ""

# More settings for all nodes, as 'gatehouse config example' lists them. The names under "name" come before the service's.
# If "console" or "capture" has its own address, the service gets that port too.
settings: {}

# Each node has two volumes. Keep the keys on storage that is not copied with the data. Kubernetes cannot change these later.
storage:
  data:
    size: 100Gi
    class: ""
  key:
    size: 1Gi
    class: ""

# A node starts a worker for each core of its CPU limit, and sizes its caches by its memory limit.
resources:
  limits:
    cpu: 4
    memory: 8Gi

gpu:
  # The number of NVIDIA GPUs of each node.
  count: 0
  # The volume that holds this release's gatehouse-cuda.pack, such as {persistentVolumeClaim: {claimName: cuda-pack}}.
  pack: {}
  runtimeClassName: ""

service:
  type: ClusterIP
  annotations: {}

# No two nodes share a value of this label.
topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []

# Any ids will do, but the user id must never change. If your platform assigns them, set all three to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# For certificates, fonts, backup folders and an HSM's module.
extraVolumes: []
extraVolumeMounts: []

# For 'helm template --show-only templates/offline.yaml': a pod that runs one command on the volumes of a stopped node.
offline:
  node: 0
  args: []
  # Text that the command can read as /etc/gatehouse-offline/file. It is not kept secret.
  file: ""
