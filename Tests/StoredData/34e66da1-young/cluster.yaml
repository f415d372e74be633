cluster:
  name: young
  partitions: 4
  replicas: 3
  nodes:
    - {name: n1, number: 1, weight: 100, peer: "127.110.157.116:21101", http: "127.110.157.116:22101"}
    - {name: n2, number: 2, weight: 100, peer: "127.110.157.116:21102", http: "127.110.157.116:22102"}
    - {name: n3, number: 3, weight: 100, peer: "127.110.157.116:21103", http: "127.110.157.116:22103"}
storage:
  segmentBytes: 32KiB
joined:
  - {name: n4, peer: "127.110.157.117:21101", http: "127.110.157.117:22101"}
