title: Ordered commands have one winner on $nodes nodes
story: >
  Two nodes race for a key, a thousand times for each kind of command. Links are delayed, so that the two commands overlap
  on a shared machine. Then a key's holder is killed and halted, and the pause is timed. Last, workers draw order numbers
  while each node is killed and one joins.
stages: [processes]
only by name: true
parameters: {nodes: [3, 5], races: 1000, delay: 1ms, pause: 1s, path: /buckets/races/keys}
cluster: {nodes: $nodes, partitions: 256}

timeline:
  # Every pair of nodes.
  - {run: coterie local fault delay n$(n % nodes + 1) n$(n // nodes + 1 + n % nodes + 1) $delay, times: $(nodes - 1 * nodes)}
  - times: $races
    calls:
      - {redis: SET nx$n $racer NX, racers: 2, expect: OK nil, keep: {winner: $first}}
      - {redis: GET nx$n, expect: $winner}
      - {redis: INCR incr$n, racers: 2, expect: 1 2}
      - {redis: GET incr$n, expect: 2}
      - {redis: SADD set$n a b}
      - {redis: SPOP set$n, racers: 2, expect: a b}
      - {redis: SCARD set$n, expect: 0}
      - {redis: APPEND append$n $racer, racers: 2, expect: 1 2, keep: {winner: $first}}
      - {redis: GET append$n, expect: $winner$(1 - winner)}
      - {http: PUT $path/$n, input: a$racer, headers: {If-None-Match: "*"}, racers: 2, expect: 204 412.*, keep: {winner: $first}}
      - {http: GET $path/$n, expect: 200 a$winner}
      - {http: GET $path/$n, show: ETag, expect: 200 (?<tag>.+)}
      - {http: PUT $path/$n, input: b$racer, headers: {If-Match: $tag}, racers: 2, expect: 204 412.*, keep: {winner: $first}}
      - {http: GET $path/$n, expect: 200 b$winner}
  - run: coterie local fault heal

  - {run: coterie ring redis j --type redis --json, expect: '.*"primaries":\[[^}]*"name":"n1".*'}
  - repeat: {fault: [kill, pause]}
    steps:
      - {after: 2s, calls: [{redis: INCR j, within: 10s}], times: 20}
      - {redis: INCR j, on: n1}
      - $fault: n1
      # The short timeout keeps a call that hangs from hiding the recovery.
      - {redis: INCR j, on: [n2, n3], timeout: 50ms, within: 10s, report: {"INCR is answered after the holder's $fault, ms": $ms}}
      - heal: nodes
      - await: all nodes are connected

  - {run: coterie check --seconds 86400 --json, name: numbers, wait: false, figures: {numbersDrawn: at least 6}}
  - repeat: $nodes
    steps:
      - {after: $pause, kill: n$(turn + 1)}
      - {after: $pause, run: coterie local start n$(turn + 1)}
  - run: coterie local add-node
  - {after: $pause, kill: n1}
  - {after: $pause, run: coterie local start n1}
  - {after: $pause, end: numbers}
