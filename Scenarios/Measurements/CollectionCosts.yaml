title: A request about $elements elements, against the same about ten
story: >
  One client asks about a small and a large collection in turn. Each figure is the large one's time as a multiple of the
  small one's. The store's own sets are ten of a tenth of the size, which together exceed a node's cache.
stages: [processes]
only by name: true
parameters: {elements: 1000000, requests: 500, sets: /types/sets/buckets}
cluster: {partitions: 256}

timeline:
  - repeat: [{name: small, size: 10, batch: 10, own: 10}, {name: large, size: $elements, batch: 1000, own: $(elements // 10)}]
    steps:
      - on: n1
        times: $(size // batch)
        calls:
          - redis: SADD set:$name <<$batch|m$i>>
          - redis: HSET hash:$name <<$batch|m$i value>>
          - redis: ZADD zset:$name <<$batch|$i m$i>>
          - redis: RPUSH list:$name <<$batch|m$i>>
      - repeat: 10
        steps:
          - {http: POST $sets/$name/datatypes/$turn, input: '{"add_all":[<<$batch,|"m$i">>]}', times: $(own // batch)}
  # Each pair leaves the size as it was.
  - repeat:
      - {what: SADD and SREM, a: SADD set:$of new$n, b: SREM set:$of new$n}
      - {what: LPUSH and RPOP, a: LPUSH list:$of job, b: RPOP list:$of}
      - {what: SISMEMBER, a: &a SISMEMBER set:$of m$k, b: *a}
      - {what: SCARD, a: &b SCARD set:$of, b: *b}
      - {what: SSCAN, a: &c SSCAN set:$of 0, b: *c}
      - {what: HSET, a: &d HSET hash:$of m$k other, b: *d}
      - {what: HGET, a: &e HGET hash:$of m$k, b: *e}
      - {what: ZINCRBY, a: &f ZINCRBY zset:$of 1 m$k, b: *f}
      - {what: ZRANK, a: &g ZRANK zset:$of m$k, b: *g}
    steps:
      - on: n1
        times: $requests
        calls:
          - {redis: PING, keep: {of: small, k: $(n % 10)}}
          - {redis: $a, keep: {small: $ms}}
          - {redis: $b, keep: {small: $(small + ms), of: large, k: $(n * 7919 % elements)}}
          - {redis: $a, keep: {large: $ms}}
          - {redis: $b, report: {$what: $(large + ms / small)}}
  - repeat:
      - {what: add, method: POST, query: "", update: '{"add":"m$(n * 7919 % size)"}'}
      - {what: element, method: GET, query: "?element=m$(n * 7919 % size)", update: ""}
      - {what: count, method: GET, query: "?count=true", update: ""}
      - {what: page, method: GET, query: "?page=1/$(size // 10)", update: ""}
    steps:
      - on: n1
        times: $requests
        calls:
          - {http: GET /ping, keep: {size: 10}}
          - {http: $method $sets/small/datatypes/$(n % 10)$query, input: $update, keep: {small: $ms, size: $(elements // 10)}}
          - {http: $method $sets/large/datatypes/$(n % 10)$query, input: $update, report: {"a set: $what": $(ms / small)}}
