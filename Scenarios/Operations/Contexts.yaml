title: A context stays short, however often the nodes restart
story: >
  Each restart is followed by a conditional and a plain write. The context must stay short, no condition may fail, and the
  very first context must still replace nothing that was written later.
stages: [processes]
only by name: true
parameters: {restarts: 50, key: /buckets/trial/keys/k, node: n$(turn % 3 + 1)}
cluster:
  settings: {replication.roundInterval: 20ms, replication.exchangeInterval: 100ms}

timeline:
  - {on: n1, calls: [{http: PUT $key, input: 0}, {http: GET $key, show: X-Riak-Vclock, expect: 200 (?<oldest>.+)}]}
  - repeat: $restarts
    steps:
      - kill: $node
      - start: $node
      - {http: "GET $key?pr=all", on: $node, within: 2m}
      # Five rounds of adverts retire the old incarnation.
      - after: 1500ms
        on: $node
        calls:
          - {http: GET $key, expect: 200 $turn}
          - &context {http: GET $key, show: X-Riak-Vclock, expect: 200 (?<context>.+)}
          - {http: PUT $key, input: between, headers: {X-Riak-If-Not-Modified: $context}}
          - *context
          - {http: PUT $key, input: $(turn + 1), headers: {X-Riak-Vclock: $context}}
          - {http: GET $key, show: X-Riak-Vclock, figures: {length - 4: 1 to 600}, report: {characters: $(length - 4)}}
  - {http: PUT $key, on: n1, input: late, headers: {X-Riak-Vclock: $oldest}}
  - {http: "GET $key?r=all", on: n2, expect: 300.*}
