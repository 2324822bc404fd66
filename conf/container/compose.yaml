# Three nodes, each with its own address and volume. The first start generates their secrets.
#   docker compose -f conf/container/compose.yaml up -d
#   docker compose -f conf/container/compose.yaml exec n1 kvcli put greeting hello
# On a single machine, the cluster survives a process failure but not a machine failure.
name: kvd

x-image: &image
  image: ${KVD_IMAGE:-kvd}
  build:
    context: ../..
    dockerfile: conf/container/Dockerfile
    args:
      NODE_IMAGE: ${NODE_IMAGE:-node:26-bookworm-slim}

x-node: &node
  <<: *image
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: on-failure
  # Allows time for a leadership transfer and for pending writes.
  stop_grace_period: 15s
  depends_on:
    secrets:
      condition: service_completed_successfully
  healthcheck:
    test: ["CMD-SHELL", "kvadm is-ready $$KVD_SERVER_NAME -q"]
    interval: 30s
    timeout: 30s
    start_period: 30s

x-settings: &settings
  KVD_SERVER_HTTP_LISTEN: 0.0.0.0:7480
  KVD_SERVER_HTTP_AUTH: token
  # For kvcli and kvadm in the container.
  KVD_ENDPOINTS: n1,n2,n3
  KVD_KEY_FILE: /run/secrets/kvd/cluster/admin.key

services:
  # Runs once. On separate machines, give each node only its own node file.
  secrets:
    <<: *image
    volumes: ["secrets:/run/secrets/kvd"]
    command:
      - sh
      - -euc
      - |
        cd /run/secrets/kvd
        test -e cluster || kvadm cluster new n1=n1 n2=n2 n3=n3 --out cluster

  n1:
    <<: *node
    command: [kvd, start, --init, /run/secrets/kvd/cluster/n1.node]
    environment: { <<: *settings, KVD_SERVER_NAME: n1 }
    volumes: ["n1:/var/lib/kvd", "secrets:/run/secrets/kvd:ro"]
    ports: ["127.0.0.1:7481:7480"]
  n2:
    <<: *node
    command: [kvd, start, --init, /run/secrets/kvd/cluster/n2.node]
    environment: { <<: *settings, KVD_SERVER_NAME: n2 }
    volumes: ["n2:/var/lib/kvd", "secrets:/run/secrets/kvd:ro"]
    ports: ["127.0.0.1:7482:7480"]
  n3:
    <<: *node
    command: [kvd, start, --init, /run/secrets/kvd/cluster/n3.node]
    environment: { <<: *settings, KVD_SERVER_NAME: n3 }
    volumes: ["n3:/var/lib/kvd", "secrets:/run/secrets/kvd:ro"]
    ports: ["127.0.0.1:7483:7480"]

volumes:
  secrets:
  n1:
  n2:
  n3:
