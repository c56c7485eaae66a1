# The configuration of this node. Validate it with `martlet check-config /etc/martlet/martlet.yaml`.
# The manual lists all keys (configuration.md). These settings run a single node on loopback;
# `martlet setup` adds what a public server needs.
node:
  name: node1                     # node2, node3, ... on the other hosts
# zone: rack-1                    # a failure domain: replicas are spread across zones
data_dir: /var/lib/martlet        # for another directory, add ReadWritePaths= to martlet.service

listen:
  client: 127.0.0.1:8410          # the web chat and its clients; 0.0.0.0:8410 for all interfaces
  peer: 127.0.0.1:8411            # the other nodes, TCP and UDP; 0.0.0.0:8411 in a cluster
  admin: 127.0.0.1:8412           # metrics, console and commands; stay on loopback unless you set admin.token_file
# advertise:                      # this host's address, as the others reach it; needed with 0.0.0.0 above
#   client: 10.0.0.1:8410
#   peer: 10.0.0.1:8411
# seeds: [10.0.0.1:8411, 10.0.0.2:8411, 10.0.0.3:8411]

cluster:                          # the same on every node
  name: martlet
  gossip_key_file: gossip.key     # generated at installation; `martlet join` copies it to further nodes
# replication_factor: 3           # for `martlet init`; later, `martlet replicas` changes it
# partitions: 1024                # fixed by `martlet init`

auth:                             # the same on every node
  hs256_secret_file: auth.secret  # your backend signs tokens with it

accounts:
  sign_up: invite                 # off, invite (`martlet invite` makes one) or open
# member_invites: false           # whether users' invites create accounts; by default only without single sign-on

# tls:                            # a port that is not on loopback needs a certificate, or `insecure: true`
#   client:
#     cert: /etc/martlet/client.pem
#     key: /etc/martlet/client.key
#   peer:
#     cert: /etc/martlet/node.pem
#     key: /etc/martlet/node.key
#     ca: /etc/martlet/ca.pem

# limits:
#   trusted_proxies: [10.0.0.9]   # proxies in front of the client port
#   retention_ms: 0               # how long messages are kept; 0 means forever

log:
  level: info
  format: text                    # or json
