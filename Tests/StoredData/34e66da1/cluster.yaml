cluster:
  name: local
  partitions: 8
  replicas: 3
  nodes:
  - {name: n1, number: 1, peer: "127.110.157.115:21101", http: "127.110.157.115:22101"}
  - {name: n2, number: 2, peer: "127.110.157.115:21102", http: "127.110.157.115:22102"}
  - {name: n3, number: 3, peer: "127.110.157.115:21103", http: "127.110.157.115:22103"}
joined:
- {name: n4, peer: "127.110.157.115:21104", http: "127.110.157.115:22104"}
storage:
  segmentBytes: 32KiB
  checkpointBytes: 32KiB
  compactionSpareBytes: 0
