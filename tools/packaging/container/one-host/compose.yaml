# Catena on one host (docs/guides/containers.md). Set the variables in a file named .env in this directory.
services:
  catena:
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
      CATENA_PEERS: "" # other hosts cannot reach this container
      CATENA_ROOT_KEY: ${CATENA_ROOT_KEY:-admin}
      CATENA_ROOT_SECRET: ${CATENA_ROOT_SECRET:?set it to the secret of the root access key}
      CATENA_BUCKETS: ${CATENA_BUCKETS:-}
      CATENA_ACCESS_KEYS: ${CATENA_ACCESS_KEYS:-}
      # These are passed on if they are set.
      CATENA_S3_LISTEN:
      CATENA_STS_ROLES:
      CATENA_CLUSTER_SECRET:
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
    ports: ["8333:8333"]
    volumes: ["data:/data"]

volumes:
  data:
