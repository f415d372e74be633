title: Five nodes are saved under load and restored into three
story: >
  One of five nodes is killed while a client writes. A full and an incremental backup are made, and restored into a new
  cluster with other partitions. Every key is compared, and every kind of data survives. So do an export and an import.
stages: [processes]
only by name: true
parameters: {keys: 20000, elements: 60000, value: "$(i * 7919 + 1000000000)vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv"}
cluster: {nodes: 5, partitions: 256}

timeline:
  - on: n1
    calls:
      - {http: PUT /buckets/carts/keys/ann, input: milk, headers: {x-riak-index-town_bin: oslo}}
      - {http: PUT /buckets/carts/keys/ann, input: tea, headers: {x-riak-index-town_bin: oslo}}
      - {http: PUT /buckets/carts/props, input: '{"props":{"r":1}}'}
      - {http: POST /types/maps/buckets/people/datatypes/ann, input: '{"update":{"visits_counter":3,"name_register":"ann"}}'}
      - redis: ZADD board 1.5 ann
      - redis: PEXPIREAT board 4102444800000
      - redis: PFADD seen a b c
      - redis: MSET <<200|gone:$i soon>>
      - redis: SELECT 3
      - redis: RPUSH short a b a
  - {on: n1, times: $(elements // 500), calls: [redis: RPUSH jobs <<500|job$i>>, redis: ZADD ranking <<500|$i.5 m$i>>]}
  - redis: PEXPIREAT ranking 4102444800000
  - {redis: MSET <<500|key:$i $value>>, times: $(keys // 500), clients: 2, expect: OK}
  # A plain and an ordered write, each repeated until it is acknowledged.
  - {name: load, wait: false, on: n1, calls: [{redis: SET plain:$n $n, within: 1m}, {redis: SET ordered:$n $n GET, within: 1m}]}
  - kill: n5
  - {follow: load, rounds: 250}
  - run: coterie backup create full
  - {on: n1, calls: [redis: DEL <<200|gone:$i>>, redis: RPUSH jobs later]}
  - {follow: load, rounds: 1}
  - run: coterie backup create later --base full
  - end: load
  - kill: all
  - {run: sha256sum --check --quiet SHA256SUMS, in: full}

  - {run: coterie local up --nodes 3 --partitions 64 --base-port 0 --detach, in: target}
  - {run: coterie backup restore ../later, in: target}
  - {redis: MGET <<500|key:$i>>, times: $(keys // 500), clients: 2, in: target, expect: <<500|$value>>}
  - in: target
    on: n2
    calls:
      - {redis: MGET <<200|gone:$i>>, expect: <<200|nil>>}
      - {redis: MGET <<$load|plain:$i ordered:$i>>, expect: <<$load|$i $i>>}
      - {run: coterie get carts ann, expect: (?=.*milk)(?=.*tea).*}
      - {http: GET /buckets/carts/index/town_bin/oslo, expect: 200 .*"ann".*}
      - {http: GET /buckets/carts/props, expect: 200 .*"r":1\b.*}
      - {http: GET /types/maps/buckets/people/datatypes/ann, expect: 200 (?=.*"visits_counter":3)(?=.*"ann").*}
      - {redis: ZSCORE board ann, expect: 1.5}
      - {redis: PEXPIRETIME board, expect: 4102444800000}
      - {redis: PFADD seen a, expect: 0}
      - {redis: PFCOUNT seen, expect: 3}
  - &collections
    in: target
    on: n1
    calls:
      - {redis: LRANGE jobs 0 -1, expect: <<$elements|job$i>> later}
      - {redis: ZRANGE ranking 0 -1 WITHSCORES, expect: <<$elements|m$i $i.5>>}
      - {redis: LLEN jobs, expect: $(elements + 1)}
      - {redis: ZCARD ranking, expect: $elements}
      - {redis: PEXPIRETIME ranking, expect: 4102444800000}
      - redis: SELECT 3
      - {redis: LRANGE short 0 -1, expect: a b a}
  - in: target
    calls:
      - run: coterie export redis --type redis
        expect: '(?m-s)(?=[\s\S]*?^(?<jobs>.*"key":"jobs".*))(?=[\s\S]*?^(?<ranking>.*"key":"ranking".*))(?s).*'
      - redis: DEL ranking
      - redis: RPUSH jobs surplus
      - {run: coterie import redis - --type redis --json, input: "$jobs\n$ranking\n", figures: {written: 2}}
  - *collections
