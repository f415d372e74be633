# A sample of /etc/coterie/cluster.yaml. As it stands, it runs three nodes on one machine, on loopback.
# For several machines, put in their addresses, set `credentials`, and give each machine the same file.

# This section describes the cluster's creation. Never edit it after the first start: use `coterie cluster` instead.
cluster:
  name: example
  partitions: 256
  replicas: 3
  nodes:
    - {name: n1, number: 1, peer: "127.0.0.1:7101", http: "127.0.0.1:8101"}
    - {name: n2, number: 2, peer: "127.0.0.1:7102", http: "127.0.0.1:8102"}
    - {name: n3, number: 3, peer: "127.0.0.1:7103", http: "127.0.0.1:8103"}

# The rest are settings, which `coterie serve --help-settings` lists.

# A node that listens on a network needs its directory from `coterie credentials init`.
# credentials: /etc/coterie/credentials

# Redis' and Riak's protocols are off by default. Nodes that share a machine need ports of their own:
# put COTERIE_RESP_PORT=6380 into /etc/coterie/n2.env.
# resp:
#   port: 6379
# riak:
#   port: 8087
