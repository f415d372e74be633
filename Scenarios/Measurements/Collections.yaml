title: What an addition to a set costs, and what many updates leave
story: >
  Sets of three sizes get 500 more elements, one after the other. Then a counter, a set and a map are updated through all
  nodes, and the bytes that a node keeps of each are weighed.
stages: [processes]
only by name: true
parameters: {largest: 100000, additions: 500, updates: 10000}
cluster: {partitions: 256}

timeline:
  - repeat: [{size: 10, batch: 10}, {size: 1000, batch: 1000}, {size: $largest, batch: 1000}]
    steps:
      - {run: coterie set add sets $size <<$batch|element-$(i + 1000000)>>, times: $(size // batch)}
      - settle: 1m
      - {status: all, keep: {cpu: $cpu_us, sent: $(network.peer_bytes_out), stored: $(storage.accepted_bytes)}}
      - {http: POST /types/sets/buckets/sets/datatypes/$size, input: '{"add":"new-$n"}', times: $additions, report: {"among $size, ms": $ms}}
      - status: all
        report:
          among $size: >-
            $(cpu_us - cpu // additions) µs of CPU, $(network.peer_bytes_out - sent // additions) bytes sent,
            $(storage.accepted_bytes - stored // additions) stored
  - repeat:
      - {type: counters, update: '{"increment":1}'}
      - {type: sets, update: '{"add":"element-$(n % 100 + 1000000)"}'}
      - {type: maps, update: '{"update":{"visits_counter":1,"name_register":"name-$n"}}'}
    steps:
      - {status: n1, keep: {before: $(storage.live_bytes)}}
      - {http: POST /types/$type/buckets/updated/datatypes/k, input: $update, times: $updates, clients: 32}
      - {status: n1, report: {"$type, bytes after $updates updates": $(storage.live_bytes - before)}}
      - {after: 20s, status: n1, report: {"$type, bytes 20 s later": $(storage.live_bytes - before)}}
