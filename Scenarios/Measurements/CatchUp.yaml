title: A node catches up on $changed changes among $present keys
story: >
  n3 is away while keys of 100 bytes change. Three nodes with three replicas have no fallbacks, so anti-entropy alone
  repairs. How long does that take, and how many bytes does it move?
stages: [processes]
only by name: true
parameters:
  - {present: 100000, changed: 100000, padding: &padding vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv}
  - {present: 1000000, changed: 100, padding: *padding}
cluster: {partitions: 256, durability: os}

timeline:
  - {run: coterie import catch-up - --w 2, input: '<<$present;|{"key":"key-$i","value":"$(i + 1000000000)$padding"}>>'}
  - settle: 5m
  - {status: all, keep: {sent: $(network.peer_bytes_out)}}
  - {after: 3s, status: all, report: {bytes a second at rest: $(network.peer_bytes_out - sent // 3)}}
  - stop: n3
  - run: coterie import catch-up - --w 2 --json
    input: '<<$changed;|{"key":"key-$(present // changed * i)","value":"$(i + 2000000000)$padding"}>>'
    figures: {written: $changed}
  - {status: all, keep: {sent: $(network.peer_bytes_out)}}
  - start: n3
  - {settle: 5m, report: {"n3 has everything after, ms": $ms}}
  - {status: all, report: {bytes sent meanwhile: $(network.peer_bytes_out - sent)}}
