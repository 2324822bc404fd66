# docs/guides/helm.md in kvd's repository explains how to install, scale and recover a cluster.

image:
  # An image built from conf/container/Dockerfile, without its tag.
  repository: kvd
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# Three members tolerate one failure, and five tolerate two. Before you lower this, remove the members with `kvadm member remove`.
replicaCount: 3

# Further flags of `kvd start`, such as --disk-quota=8GiB.
extraArgs: []

# The Secret with the admin key and the CA, which `kvadm cluster bootstrap` prints. Defaults to FULLNAME-admin.
adminSecret: ""

# The members' addresses include it, so it cannot change after the installation.
clusterDomain: cluster.local

# The listeners' address. On IPv6, use "[::]".
listenHost: 0.0.0.0

service:
  type: ClusterIP
  annotations: {}

tls:
  # A Secret with tls.crt, tls.key and ca.crt, such as cert-manager's. Without one, kvd's own CA issues the certificates.
  existingSecret: ""
  # Accept client certificates from that Secret's CA. Anyone who can get one with CN=admin is then an admin.
  trustClientCertificates: false
  # Further names or IP addresses, such as a load balancer's. They have no effect with existingSecret.
  extraHosts: []
  # When the CronJob renews those that expire within 90 days, or lack one of these names.
  renewalSchedule: "17 3 * * *"
  # For each of the CronJob's two containers.
  renewalResources:
    requests: { cpu: 10m, memory: 64Mi }
    limits: { memory: 256Mi }

# Kubernetes does not allow these to change after the installation. To grow a volume, edit its PersistentVolumeClaim.
persistence:
  size: 8Gi
  # Defaults to the cluster's default class. NFS is not supported.
  storageClass: ""

# A continuous off-site backup.
backup:
  # Required: true or false. Without a backup, the data does not survive the loss of the volumes.
  enabled: null
  # An rclone remote, as NAME:PATH.
  remote: ""
  # A Secret with the rclone.conf that defines the remote.
  existingSecret: ""
  # A public key from age-keygen. You cannot restore without its private key.
  encryptTo: ""
  # Further flags of `kvadm backup run`.
  extraArgs: [--every=1m, --keep=7d]
  # The volume that stages the uploads. It is deleted with its pod.
  size: 16Gi
  resources:
    requests: { cpu: 50m, memory: 256Mi }

# These need the Prometheus Operator.
metrics:
  podMonitor:
    enabled: false
  # The rules cover every cluster that a Prometheus scrapes, so enable them in one release only.
  prometheusRule:
    enabled: false
  # The labels by which your Prometheus selects both.
  labels: {}

resources:
  requests: { cpu: 100m, memory: 512Mi }

# The chart adds the label selector. With local volumes, DoNotSchedule can keep a pod from the node that has its volume.
topologySpreadConstraints:
  - { topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }
# The chart adds a preference for separate nodes and zones, unless topologySpreadConstraints is empty.
affinity: {}

# The remaining values apply to all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
# kvd does not use the Kubernetes API. Set this for a cloud identity that grants access to the backup's bucket.
serviceAccountName: ""

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
