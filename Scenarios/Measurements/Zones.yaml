title: The share of requests that wait for the link between two zones
story: >
  Three nodes are in one zone and two in another. Each key is asked for once through each node. A request has crossed if
  its receipt shows at least one round trip between the zones, so each figure's mean is a percentage.
stages: [processes]
only by name: true
parameters: {keys: 100, delay: 50}
cluster: {nodes: 5, partitions: 256, zones: [a, a, a, b, b]}

timeline:
  - {http: "PUT /buckets/read/keys/k$n?w=all", input: value, times: $keys}
  - repeat: {one: [n1, n2, n3], other: [n4, n5]}
    steps: [{slow link: $one, to: $other, delay: $(delay)ms}]
  - repeat: [{method: GET, option: r, bucket: read, body: ""}, {method: PUT, option: w, bucket: $quorum-$node, body: value}]
    steps:
      - repeat: {quorum: [1, local_quorum, quorum], node: [n1, n2, n3, n4, n5]}
        steps:
          # A node avoids an owner that was late for a second. Each write has a key of its own, so that no siblings grow.
          - after: 1s
            http: $method /buckets/$bucket/keys/k$n?$option=$quorum
            input: $body
            on: $node
            times: $keys
            show: X-Coterie-Receipt
            expect: 20[04] .*\bus=(?<us>\d+).*
            report: {$method $option=$quorum: $(us >= $(delay * 2000) * 100)}
