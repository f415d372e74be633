title: Rot between kills
story: >
  INV-26. A few bits flip in the files of n1 while it serves, and while it is dead: in records, in their heads, in
  checkpoints, behind the log's end. Each start finds another mixture of what a kill has torn and what has rotted, and
  compaction meets the rest. Nothing that was acknowledged is lost, and the owners are equal in the end.

cluster:
  settings: {storage.segmentBytes: 16KiB, storage.checkpointBytes: 16KiB}

workload:
  clients: 2
  sessions: 3
  requests: 1000
  keys: 40
  think: 20ms
  doors: 30%
  mix: {get: 40, update: 50, delete: 10}
  r: 2
  w: 2

timeline:
  - {put: book, value: chapter one, as: anna, on: n1, w: all, expect: ok}
  - {rot: n1, bits: 2, after: 400ms}
  - {kill: n1, after: 200ms}
  - {rot: n1, bits: 3}
  - start: n1
  - await: n1 serves
  - {rot: n1, bits: 4, after: 300ms}
  - {kill: n1, after: 300ms}
  - {rot: n1, bits: 4}
  - start: n1
  - await: n1 serves
  - await: the workload is done
  - {get: book, as: anna, on: n1, r: 2, expect: [chapter one]}

expect:
  keys:
    book: [chapter one]
