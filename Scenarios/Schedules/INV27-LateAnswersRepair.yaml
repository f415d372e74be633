title: Late answers still repair
story: >
  INV-27, paid for by OpenRiak's riak_kv#114. Only n3 has a value, and n3 is slow. A read at r = 2 has its quorum with
  the two that have nothing, and says "not found", as r = 2 may after a write at w = 1. The late answer of n3 is not
  thrown away: it repairs the two, and the next read finds the value.

timeline:
  - partition: [[n3], [n1, n2]]
    breaks: true
  - {put: parcel, value: arrived, as: anna, on: n3, w: 1, expect: ok}
  - heal: network
  - await: all nodes are connected
  - await: n3 is seen alive
  - {slow link: n1, to: n3, delay: 100ms}
  - {slow link: n2, to: n3, delay: 100ms}
  - {get: parcel, as: ben, on: n1, r: 2, expect: not found}
  - await: all keys are equal
    within: 5s
  - {get: parcel, as: ben, on: n1, r: 2, expect: [arrived]}

expect:
  keys:
    parcel: [arrived]
  reached: [readRepair]
