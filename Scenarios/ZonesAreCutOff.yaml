title: Each zone goes on with its local quorum
story: >
  The link between two zones fails. Each zone still writes with local_quorum and reads what it has written, but not what the other
  zone writes meanwhile. A majority is found in one zone only. When the link is back, both writes are there.

cluster:
  nodes: 5
  replicas: 5
  zones: [a, a, a, b, b]

workload:
  r: local_quorum
  w: local_quorum
  doors: 100%
  floors: 0%

timeline:
  - partition: [[n1, n2, n3], [n4, n5]]
    breaks: true
    after: 50ms
  - {put: cart, value: milk, as: anna, on: n1, w: local_quorum, expect: ok}
  - {put: cart, value: eggs, as: ben, on: n4, w: local_quorum, expect: ok}
  - {get: cart, as: anna, on: n3, r: local_quorum, expect: [milk]}
  - {get: cart, as: ben, on: n5, r: local_quorum, expect: [eggs]}
  - {get: cart, as: ben, on: n5, r: quorum, expect: refused}
  - heal: network

expect:
  keys:
    cart: [eggs, milk]
