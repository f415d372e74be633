title: Redis clients do not notice that $nodes nodes go and come in turn
story: >
  Each client gives each command to a random node, and must be answered as by one Redis. No quorum promises all of that: a
  machine that stalls nodes for half a second may change answers. Only commands at the node whose turn it is may fail, and,
  if that node is killed, one of each client that it was carrying.
stages: [processes]
only by name: true
parameters: {nodes: [3, 5], restarts: 5, away: 2500ms, accident: kill}
cluster: {nodes: $nodes, partitions: 256}

timeline:
  - repeat: [{fault: $accident, lost: 10}, {fault: stop, lost: 0}]
    steps:
      - repeat: $restarts
        steps:
          - name: clients
            wait: false
            clients: 10
            excused: n$(turn % nodes + 1)
            failures: at most $lost
            calls: &commands
              - {redis: SET s$fault$turn-$n 5, expect: OK, keep: {k: $fault$turn-$n}}
              - {redis: GET s$k, expect: 5}
              - {redis: INCR s$k, expect: 6}
              - {redis: GET s$k, expect: 6}
              - {redis: APPEND s$k 1, expect: 2}
              - {redis: GET s$k, expect: 61}
              - {redis: HSET h$k f 3, expect: 1}
              - {redis: HGET h$k f, expect: 3}
              - {redis: HINCRBY h$k f 1, expect: 4}
              - {redis: HSET h$k f 7, expect: 0}
              - {redis: HGET h$k f, expect: 7}
              - {redis: DEL s$k, expect: 1}
              - {redis: GET s$k, expect: nil}
              - {redis: "KEYS ?$k", expect: h$k}
              - {redis: HDEL h$k f, expect: 1}
              - {redis: HGET h$k f, expect: nil}
              - {redis: INCR s$k, expect: 1}
              - {redis: DEL s$k h$k, expect: 1}
          - {after: 500ms, $fault: n$(turn % nodes + 1)}
          - {after: $away, heal: nodes}
          - await: all nodes serve
          - {after: 3s, end: clients}
  - repeat: {fault: replace}
    steps:
      - repeat: $restarts
        steps:
          - {name: clients, wait: false, clients: 10, excused: n$(turn + 1), calls: *commands}
          - run: coterie local add-node
          - run: coterie local remove-node n$(turn + 1)
          - {after: 3s, end: clients}
