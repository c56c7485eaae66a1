# Three Martlet nodes on one host, at http://127.0.0.1:8410, 8420 and 8430. Build the image with the Containerfile, then:
#
#   mkdir -m 700 secrets
#   for name in gossip.key auth.secret admin.token; do openssl rand -hex 32 > secrets/$name; done
#   chmod 644 secrets/*          # the containers' user must read them; the directory keeps other users out
#   docker compose -f compose.yml up --detach --wait
#   docker compose -f compose.yml exec node1 martlet invite --token-file /run/secrets/admin.token
#
# A decommissioned node exits with 77 at every start, and `unless-stopped` keeps restarting it. Once it has left, run
# `docker compose -f compose.yml rm --stop NODE`, and delete its volume and its service below.
name: martlet

x-environment: &environment
  MARTLET_DATA_DIR: /var/lib/martlet/data
  MARTLET_LISTEN_CLIENT: 0.0.0.0:8410
  MARTLET_LISTEN_PEER: 0.0.0.0:8411
  MARTLET_LISTEN_ADMIN: 0.0.0.0:8412
  MARTLET_SEEDS: node1:8411,node2:8411,node3:8411
  MARTLET_CLUSTER_GOSSIP_KEY_FILE: /run/secrets/gossip.key
  MARTLET_AUTH_HS256_SECRET_FILE: /run/secrets/auth.secret
  MARTLET_ADMIN_TOKEN_FILE: /run/secrets/admin.token
  MARTLET_ACCOUNTS_SIGN_UP: invite
  # Allows ports without TLS inside the Compose network.
  MARTLET_INSECURE: "true"

x-node: &node
  image: martlet
  command: [node, --expect-nodes, "3"]
  # Also after the host has restarted.
  restart: unless-stopped
  # A node drains for up to a minute.
  stop_grace_period: 75s
  secrets: [gossip.key, auth.secret, admin.token]
  ulimits:
    nofile: 65536
  # Healthy once the node has joined the cluster, unless it sees an outage.
  healthcheck:
    test: [CMD, martlet, status, --check, --token-file, /run/secrets/admin.token]
    interval: 5s
    start_period: 60s

services:
  node1:
    <<: *node
    environment:
      <<: *environment
      MARTLET_NODE_NAME: node1
      MARTLET_ADVERTISE_CLIENT: 127.0.0.1:8410
      MARTLET_ADVERTISE_PEER: node1:8411
      MARTLET_ADVERTISE_ADMIN: node1:8412
    ports: ["127.0.0.1:8410:8410"]
    volumes: ["node1:/var/lib/martlet"]
  node2:
    <<: *node
    environment:
      <<: *environment
      MARTLET_NODE_NAME: node2
      MARTLET_ADVERTISE_CLIENT: 127.0.0.1:8420
      MARTLET_ADVERTISE_PEER: node2:8411
      MARTLET_ADVERTISE_ADMIN: node2:8412
    ports: ["127.0.0.1:8420:8410"]
    volumes: ["node2:/var/lib/martlet"]
  node3:
    <<: *node
    environment:
      <<: *environment
      MARTLET_NODE_NAME: node3
      MARTLET_ADVERTISE_CLIENT: 127.0.0.1:8430
      MARTLET_ADVERTISE_PEER: node3:8411
      MARTLET_ADVERTISE_ADMIN: node3:8412
    ports: ["127.0.0.1:8430:8410"]
    volumes: ["node3:/var/lib/martlet"]

volumes:
  node1:
  node2:
  node3:

secrets:
  gossip.key: {file: secrets/gossip.key}
  auth.secret: {file: secrets/auth.secret}
  admin.token: {file: secrets/admin.token}
