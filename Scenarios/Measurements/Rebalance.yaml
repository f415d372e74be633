title: A cluster grows from five nodes to eight and shrinks to four, under load
story: >
  Half of the requests read and half write, at three tenths of what the cluster can do. While it grows, the proposer, a
  source and a target are killed. No request may be refused, and none may be unknown unless a node is killed. No read may
  be stale, and no acknowledged write may be lost.
stages: [processes]
only by name: true
parameters:
  keys: 100000
  calm: 60s
  bench: coterie bench --type lww --value-size 500 --r 2 --w 2 --blind --pipeline 8 --json
  latency: $(total.perSecond // 1) requests/s, p50 $(total.p50 / 1000) ms, p99 $(total.p99 / 1000) ms
cluster: {nodes: 5, partitions: 256, durability: os}

timeline:
  - {run: $bench --keys $keys, keep: {rate: $(total.perSecond * 0.3)}, report: {the most: $latency}}
  - {run: coterie check --keys 2000 --r 2 --w 2 --think 100ms --timeout 10s --seconds 86400, name: history, wait: false}
  - name: ledger
    wait: false
    on: n5
    failures: at least 0
    calls:
      - {http: "PUT /types/lww/buckets/ledger/keys/$(n % 2000)?w=2", input: $n}
      - {http: "GET /types/lww/buckets/ledger/keys/$(n % 2000)?r=2", expect: 200 $n}
  - {run: $bench --keys $keys --no-preload --rate $rate --duration $calm, report: {five nodes: $latency}}
  - run: $bench --keys $keys --no-preload --rate $rate --duration 24h --warmup 0s
    name: load
    wait: false
    figures: {outcomes.notApplied: none}
    report: {five to eight nodes: "$latency, for $seconds s"}
  - {after: 1s, run: coterie local add-node --count 3}
  - repeat: {node: [n1, n2, n6]}
    steps:
      - {after: 1s, run: coterie local kill $node}
      - {after: 500ms, run: coterie local start $node}
  - run: coterie cluster watch
  - end: load
  - {status: all, within: 30m, figures: {storage.leftover_keys: none}, report: {objects moved: $(counters.objects_taken_over)}}
  - {run: $bench --keys $keys --no-preload --rate $rate --duration $calm, report: {eight nodes: $latency}}
  - run: $bench --keys $keys --no-preload --rate $rate --duration 24h --warmup 0s
    name: load
    wait: false
    figures: {outcomes.notApplied: none, outcomes.unknown: none}
    report: {eight to four nodes: "$latency, for $seconds s"}
  - {after: 1s, run: coterie local remove-node n1 n2 n3 n4}
  - end: load
  - end: ledger
  - end: history
  - settle: 2m
