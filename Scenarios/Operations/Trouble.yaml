title: Each of five nodes is killed, halted and restarted, and then the network parts
story: >
  Clients go on reading and writing throughout. No write at w = 2 may be refused, because fallbacks take it. No
  acknowledged write may be lost, and all owners must hold the same in the end.
stages: [processes]
only by name: true
parameters: {keys: 2000, rate: 500, away: 5s, parted: 30s}
cluster: {nodes: 5, partitions: 256}

timeline:
  # A read at r = 2 is rightly refused on a side with one owner, so the writes that count have a load of their own.
  - run: coterie bench --workload put --type lww --blind --w 2 --rate $rate --keys $keys --no-preload --duration 24h --json
    name: writes
    wait: false
    figures: {outcomes.ok: at least 1, outcomes.notApplied: none}
    report: {writes: "$(outcomes.ok) acknowledged, $(outcomes.unknown) unknown"}
  - {run: coterie check --keys $keys --r 2 --w 2 --timeout 5s --think 50ms --seconds 86400, name: history, wait: false}
  - repeat: {node: [n1, n2, n3, n4, n5]}
    steps:
      - {after: 3s, kill: $node}
      - {after: $away, start: $node}
      - await: all nodes are connected
      # Clients pause between their attempts to connect, and a halt meanwhile would pass them by.
      - {status: $node, within: 2m, figures: {counters.puts: at least 10}}
      - pause: $node
      - {after: $away, resume: $node}
      - {after: 1s, restart: $node}
      - await: all nodes serve
  - partition: [[n1, n2], [n3, n4, n5]]
  - {after: $parted, heal: network}
  - {status: all, keep: {sent: $(network.peer_bytes_out)}}
  - end: writes
  - end: history
  - settle: 2m
  - {status: all, report: {bytes sent to heal: $(network.peer_bytes_out - sent)}}
