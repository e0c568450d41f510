# Keep your values in a file, and pass it to each upgrade.

# The name of the StatefulSet and the Service; by default the release's. Set it in a subchart. It cannot change.
fullnameOverride: ""

# Required. The image needs the commands 'actors' and 'sleep'. Give each release a tag of its own.
image: ""
imagePullSecrets: []            # such as [{ name: registry }]
# True runs the image's application, with its web server on port 8080. False runs 'actors node' with the group 'default'.
application: true

# The cluster grows to this number. It shrinks only if shrinkFrom is its present size, and then deletes the volumes of the last nodes.
nodes: 3
shrinkFrom: 0
# The cluster's name; by default that of the StatefulSet. It cannot change.
cluster: ""

# Each node's volume. A StatefulSet cannot change these later: to enlarge the disks, edit their claims.
disk:
  size: 20Gi
  storageClass: ""
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# More HOCON for the block 'actors', which overrides the chart's. The section Actors of an application overrides both.
settings: ""
env: []                         # as in a container
envFrom: []
serviceAccountAnnotations: {}   # such as the role for S3

# These seven count for all pods. Below frontEnd and rollOut, they count for those pods: maps are merged, and lists replaced.
podLabels: {}
podAnnotations: {}              # any change restarts the nodes one by one
podSecurityContext: {}          # overrides the chart's, which passes the level restricted
securityContext: {}             # the same for the containers
priorityClassName: ""
volumes: []
volumeMounts: []
# True leaves the user and fsGroup to the platform, such as OpenShift. Otherwise both are 1654.
assignedUser: false
# The job that replaces the pods.
rollOut: {}

# False lets pods share a machine, for a trial. The loss of that machine can then stop groups.
onePodPerMachine: true
# Takes REGION/ZONE from the machine's topology labels. That needs a ClusterRole to get machines.
zoneFromLabels: true
nodeSelector: {}
tolerations: []

# True lets cert-manager issue and renew the certificates. Otherwise the chart's job makes them, for ten years.
certManager: false

backup:
  # Choose S3 or a volume.
  s3: ""                        # such as s3://bucket/shop
  volume:
    size: ""                    # makes the claim RELEASE-backups, with ReadWriteMany
    storageClass: ""
    claim: ""                   # or your own claim
    # NFS and most other shared volumes ignore fsGroup. True lets the job open the volume to all users, in a container that runs as root.
    # Otherwise give the volume to the nodes' user, or name its group in podSecurityContext.supplementalGroups.
    makeWritable: false
  # These two count for a restore too.
  endpoint: ""                  # another S3 server than Amazon's
  credentials: ""               # a secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION
  every: 1 d
  incrementEvery: 1 min
  keep: 14 d
  encrypt: true                 # with the secret RELEASE-backup-key

# A new cluster restores itself from S3, or from a claim with backups.
restore:
  s3: ""
  claim: ""
  time: ""                      # such as 2027-01-31T14:06Z; by default the newest point

# A web application with AddActorsClient, behind the Service RELEASE-front-end. Its certificate can only call entities and use topics.
frontEnd:
  image: ""
  replicas: 2
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 512Mi }
  env: []

# For the Prometheus Operator.
monitoring:
  enabled: false
  alarms: true                  # they cover all clusters, so one release with them is enough
  labels: {}                    # by which your Prometheus selects both objects
