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

# The service for the API and the console.
service:
  type: ClusterIP
  annotations: {}
  # Local keeps the clients' addresses, on which the limits for signing in depend. It has no effect on ClusterIP.
  externalTrafficPolicy: Local
  # The networks that may reach a LoadBalancer, such as [10.0.0.0/8]. Empty means all.
  loadBalancerSourceRanges: []

# With a type, a second service has only the capture page, and the first one no longer does. It needs settings.capture.
captureService:
  type: ""
  annotations: {}
  externalTrafficPolicy: Local
  loadBalancerSourceRanges: []

# The zones of the pods 0, 1 and 2, in place of settings.zone. They only name where the pods run; topologyKey spreads them.
zones: []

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
