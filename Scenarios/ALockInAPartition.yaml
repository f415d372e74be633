title: A lock is not taken on both sides of a partition
story: >
  Anna takes a lock and releases it. Then n1 is cut off from the other two. Ben takes the lock on the side of the
  majority, with a greater position than Anna had: that is his fencing token. Carol asks n1, which has seen the release
  and still finds the key empty. She is told neither that she has the lock nor that somebody else has it, only that no
  majority answered. A write without a condition is still taken there.

timeline:
  - {put: lock, value: anna, as: anna, on: n1, if: absent, name: anna's lock, expect: {ordered: true}}
  - {get: lock, as: anna, on: n1, name: held, expect: [anna]}
  - {delete: lock, as: anna, on: n1, if: unchanged, context: held, expect: {position: above anna's lock}}
  - await: all keys are equal
  - partition: [[n1], [n2, n3]]
    breaks: true

  - {put: lock, value: ben, as: ben, on: n2, if: absent, after: 1s, timeout: 5s, expect: {position: above anna's lock}}
  - {put: lock, value: carol, as: carol, on: n1, if: absent, timeout: 1s, expect: insufficient_replicas or timeout or unknown}
  - {put: note, value: waiting, as: carol, on: n1, w: 1, expect: {ordered: false}}

  - heal: network
  - await: all nodes are connected
  - {put: lock, value: carol again, as: carol, on: n1, if: absent, timeout: 5s, expect: precondition_failed}
  # Anna's lock is long gone, so she cannot release Ben's.
  - {delete: lock, as: anna, on: n3, if: unchanged, context: held, timeout: 5s, expect: precondition_failed}

expect:
  keys:
    lock: [ben]
    note: [waiting]
