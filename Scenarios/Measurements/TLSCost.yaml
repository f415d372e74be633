title: The rates of SET and GET with TLS and a login, as a share of those without
story: >
  Two clusters of three take turns under redis-benchmark, with 16 clients at each node. In one of them all links have TLS,
  and the clients log in. Each ratio is of one round.
stages: [processes]
only by name: true
parameters: {rounds: 5, share: 1, rates: '.*?"[GS]ET","(?<a>[\d.]+).*"[GS]ET","(?<b>[\d.]+).*"[GS]ET","(?<c>[\d.]+).*'}
cluster: {partitions: 256}

timeline:
  # This makes a cluster file with free ports. Secured nodes are started one by one, since each has its own credentials.
  - {in: secured, calls: [run: coterie local up --nodes 3 --base-port 0 --detach --allow-faults false, run: coterie local down]}
  - {in: secured, run: coterie credentials init creds --config .coterie/cluster.yaml}
  - repeat: {node: [n1, n2, n3]}
    steps:
      - run: coterie serve --config .coterie/cluster.yaml --node $node --data $node --credentials creds/nodes/$node --resp-port $port
        in: secured
        on: $node
        name: $node
        wait: false
  - run: coterie user add bench admin --json --user admin --password-file creds/admin.password --ca creds/ca.pem
    in: secured
    within: 1m
    expect: '.*"password":"(?<password>[^"]+).*'
  - repeat:
      - {test: set, pipeline: 16, requests: 60000}
      - {test: set, pipeline: 1, requests: 12000}
      - {test: get, pipeline: 16, requests: 150000}
      - {test: get, pipeline: 1, requests: 25000}
    steps:
      - repeat: $rounds
        steps:
          - run: redis-benchmark -p $port -t $test -P $pipeline -n $(requests * share // 1) -c 16 -r 100000 -d 100 --csv
            racers: 3
            expect: $rates
            keep: {plain: $(a + b + c)}
          - run: >-
              redis-benchmark -p $port -t $test -P $pipeline -n $(requests * share // 1) -c 16 -r 100000 -d 100 --csv
              --tls --cacert creds/ca.pem --user bench -a $password
            in: secured
            racers: 3
            expect: $rates
            report: {"$test, pipeline of $pipeline": $(a + b + c / plain)}
  - {repeat: {node: [n1, n2, n3]}, steps: [end: $node]}
