# A cluster of three containers on one machine, to try out failover (docs/guides/containers.md). All replicas share one disk.
# Set the variables in a file named .env in this directory.
x-server: &server
  image: ${CATENA_IMAGE:-localhost/catena}
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  logging:
    driver: json-file
    options: {max-size: 20m, max-file: "5"}
  environment:
    CATENA_PEERS: catena-1,catena-2,catena-3
    CATENA_CLUSTER_SECRET: ${CATENA_CLUSTER_SECRET:?set it to a random secret}
    CATENA_ROOT_KEY: ${CATENA_ROOT_KEY:-admin}
    CATENA_ROOT_SECRET: ${CATENA_ROOT_SECRET:?set it to the secret of the root access key}
    CATENA_BUCKETS: ${CATENA_BUCKETS:-}
    CATENA_ACCESS_KEYS: ${CATENA_ACCESS_KEYS:-}
    # These are passed on if they are set.
    CATENA_S3_LISTEN:
    CATENA_STS_ROLES:
    CATENA_CLUSTER_PORT:
    CATENA_ADVERTISE:
    CATENA_HOST:
    CATENA_ZONE:
    CATENA_CHAINS:
    CATENA_REPLICAS:
    CATENA_ADMIN_LISTEN:
    CATENA_HEALTH_LISTEN:
    CATENA_METRICS_LISTEN:
    CATENA_LOG_LEVEL:
    CATENA_STOP_TIMEOUT:
    CATENA_ALLOW_SAME_DISK:
    CATENA_VALUES_DIRS:
    CATENA_RESTORE:
    CATENA_REBUILD_MASTERS:
    CATENA_JOIN:
    CATENA_JOIN_AUTHORITY:
    CATENA_MASTER_OPTIONS:
    CATENA_NODE_OPTIONS:
    CATENA_GATEWAY_OPTIONS:

services:
  catena-1:
    <<: *server
    hostname: catena-1
    ports: ["127.0.0.1:8333:8333"]
    volumes: ["data-1:/data"]
  catena-2:
    <<: *server
    hostname: catena-2
    ports: ["127.0.0.1:8433:8333"]
    volumes: ["data-2:/data"]
  catena-3:
    <<: *server
    hostname: catena-3
    ports: ["127.0.0.1:8533:8333"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:
