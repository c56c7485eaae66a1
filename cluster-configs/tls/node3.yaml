# Node 3 of three, with TLS on every port.
# Certificates are PEM files. Nodes verify each other against tls.peer.ca.
# "Certificates for the nodes" in the manual (security.md) shows how to create them.
# To renew certificates, replace the files and run `systemctl reload martlet`. The admin port needs a restart.
node:
  name: node3
  zone: rack-3
data_dir: /var/lib/martlet
listen:
  client: 0.0.0.0:8410
  peer: 0.0.0.0:8411
  admin: 0.0.0.0:8412
advertise:
  client: 10.0.0.3:8410
  peer: 10.0.0.3:8411
  admin: 10.0.0.3:8412
seeds: [10.0.0.1:8411, 10.0.0.2:8411, 10.0.0.3:8411]
cluster:
  name: tls
  replication_factor: 3
  partitions: 1024
  gossip_key_file: /etc/martlet/gossip.key
auth:
  hs256_secret_file: /etc/martlet/auth.secret
accounts:
  sign_up: invite                 # users need a link from `martlet invite`
tls:
  client:                         # https and wss; a `ca` here would require client certificates
    cert: /etc/martlet/node3.pem
    key: /etc/martlet/node3.key
  peer:                           # mutual TLS: both sides present a certificate signed by the CA
    cert: /etc/martlet/node3.pem
    key: /etc/martlet/node3.key
    ca: /etc/martlet/ca.pem
  admin:                          # martlet status --admin https://10.0.0.3:8412 --ca ca.pem --token-file admin.token
    cert: /etc/martlet/node3.pem
    key: /etc/martlet/node3.key
admin:
  token_file: /etc/martlet/admin.token
