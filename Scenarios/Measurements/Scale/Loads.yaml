title: Speed by replicas, values, clients and keys, on $nodes nodes with $loops event loops each
story: >
  The load comes from the same machine, so the rates are relative. Where all cores are busy, the CPU time of all nodes
  tells what a request costs. The last two rows have three figures each: while a link is cut, while a node hangs, and while it is dead.
stages: [processes]
only by name: true
parameters:
  - {nodes: [3, 5, 7, 9], loops: 1, duration: 2s, keys: 10000, many: 1000000, connections: 10000}
  - {nodes: 3, loops: [2, 4], duration: 2s, keys: 10000, many: 1000000, connections: 10000}
cluster:
  nodes: $nodes
  partitions: 256
  # The listeners share the files that a node may open.
  settings: {eventLoops: $loops, http.maxConnections: 100, riak.maxConnections: 100}

timeline:
  - repeat:
      - {load: [put, get], flags: [--type lww_n1 --keys $keys, --type lww_n2 --keys $keys, --type lww --keys $keys]}
      - {load: [put, get], flags: [--type lww --keys $keys --value-size 1024 --bucket 1024, --type lww --keys $(keys // 10) --value-size 32768 --bucket 32768]}
      - {load: [put, get], flags: [--type lww --keys $(keys // 200) --value-size 1048576 --bucket 1048576, --type lww --keys 1]}
      - {load: [put, get], flags: --type lww --keys $keys --distribution zipfian}
      - {load: [put, get], flags: [--type lww --keys $keys --connections 1 --pipeline 1, --type lww --keys $keys --pipeline 250]}
      - {load: [ycsb-a, ycsb-b, ycsb-c, ycsb-d, ycsb-f], flags: --type lww --keys $keys}
      - {load: [put, get], flags: [--door redis --keys $keys --connections $connections --pipeline 1]}
      - {load: [get, put], flags: --type lww --keys $many --blind --bucket many}
    steps:
      - &bench
        run: coterie bench --workload $load $flags --duration $duration --warmup 500ms --json
        report:
          $load $flags: >-
            $(total.perSecond // 1)/s, p99 $(total.p99 / 1000) ms,
            $(processors.microsecondsPerOperation - processors.last.microsecondsPerOperation) µs of CPU
  - {status: n1, report: {the most memory of n1: $(peak_bytes // 1000000) MB}}
  - repeat: {fault: [fault cut n1 n2, pause n2, kill n2]}
    steps:
      - run: coterie local $fault
      - repeat: {load: [get, put], flags: --door redis --node n1 --keys $keys --connections 50 --no-preload}
        steps: [*bench]
      - heal: all
      - settle: 2m
