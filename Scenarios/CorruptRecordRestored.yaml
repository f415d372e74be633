title: A corrupt record is restored
story: >
  INV-26. Bits flip on the disk of n1, again and again. Every record carries a checksum: a record that rots is a lost
  replica of its key, never an answer and never "not found". It is fetched back from the other owners; where n1 cannot
  tell what it has lost it takes a new identity and is filled anew. No client sees any of it.

environment:
  disk: {blocking reads: 100%}     # every read comes from the disk, not from memory

workload:
  clients: 2
  sessions: 2
  requests: 400
  keys: 8
  think: 20ms
  doors: 30%
  mix: {get: 60, update: 40}
  r: 2
  w: 2

timeline:
  - {put: book, value: chapter one, as: anna, on: n1, w: all, expect: ok}
  - {rot: n1, bits: 30, at: 300ms}
  - {rot: n1, bits: 30, at: 600ms}
  - {get: book, as: anna, on: n1, r: 2, expect: [chapter one]}
  - {rot: n1, bits: 30, at: 900ms}
  - {restart: n1, at: 1200ms}
  - await: n1 serves
  - await: the workload is done
  - {get: book, as: anna, on: n1, r: 2, expect: [chapter one]}

expect:
  requests refused: at most 40
  keys:
    book: [chapter one]
