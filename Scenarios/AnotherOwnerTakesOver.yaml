title: Another owner takes over the order, and a retry counts once
story: >
  One owner orders the commands of a key, and nobody has elected it. Each node is killed in turn, so one of the kills
  hits that owner, and the next command makes another one take over. Every order number is claimed over the one before
  it, at a greater position. Each claim has an operation id, and is sent again after the node that answered it has died:
  the retry gets the first answer, although its condition no longer holds.

timeline:
  - {put: number, value: 1, on: n1, if: absent, id: 1, name: one, expect: {ordered: true}}
  - kill: n1
  - {put: number, value: 1, on: n2, if: absent, id: 1, after: 200ms, timeout: 5s, expect: {position: as one}}
  - {get: number, on: n3, timeout: 5s, name: saw one, expect: [1]}
  - {put: number, value: 2, on: n2, if: unchanged, context: saw one, id: 2, timeout: 5s, name: two, expect: {position: above one}}
  - start: n1
  - await: all nodes serve
  - await: all nodes are connected

  - kill: n2
  - {put: number, value: 2, on: n3, if: unchanged, context: saw one, id: 2, after: 200ms, timeout: 5s, expect: {position: as two}}
  - {get: number, on: n1, timeout: 5s, name: saw two, expect: [2]}
  - {put: number, value: 3, on: n3, if: unchanged, context: saw two, id: 3, timeout: 5s, name: three, expect: {position: above two}}
  - start: n2
  - await: all nodes serve
  - await: all nodes are connected

  - kill: n3
  - {put: number, value: 3, on: n1, if: unchanged, context: saw two, id: 3, after: 200ms, timeout: 5s, expect: {position: as three}}
  # Without the id it is another command, which comes too late.
  - {put: number, value: another 3, on: n2, if: unchanged, context: saw two, timeout: 5s, expect: precondition_failed}

expect:
  keys:
    number: [3]
