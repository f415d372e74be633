title: Eight clients give the same Redis command at the same moment
story: >
  The clients are spread over the nodes. What they are told must fit what one of them after the other would have been told.
  The answers of a race are sorted before they are compared.
stages: [processes]
only by name: true
parameters: {rounds: 30, once: <<7|0>> 1, distinct: '(?!.*\b(\w+)\b.*\b\1\b)'}
cluster: {partitions: 256}

timeline:
  - times: $rounds
    calls:
      - {redis: DEL k}
      - {redis: SET k $racer NX, racers: 8, expect: OK <<7|nil>>}
      - {redis: SET k old}
      - {redis: GETSET k $racer, racers: 8, expect: $distinct.* old}
      - {redis: SET k old}
      - {redis: GETDEL k, racers: 8, expect: <<7|nil>> old}
      - {redis: SET k old}
      - {redis: DEL k, racers: 8, expect: $once}
      - {redis: INCR k, racers: 8, expect: 1 2 3 4 5 6 7 8}
      - {redis: DEL k}
      - {redis: APPEND k $racer, racers: 8, expect: 1 2 3 4 5 6 7 8}
      - {redis: STRLEN k, expect: 8}
      - {redis: EXPIRE k 100 NX, racers: 8, expect: $once}
      - {redis: DEL k}
      - {redis: HSETNX k f $racer, racers: 8, expect: $once}
      - {redis: DEL k}
      - {redis: SADD k m, racers: 8, expect: $once}
      - {redis: SADD k a}
      - {redis: SREM k m, racers: 8, expect: $once}
      - {redis: SADD k <<23|$i>>}
      - {redis: SPOP k, racers: 8, expect: $distinct.*}
      - {redis: SCARD k, expect: 16}
      - {redis: SADD k <<8|m$i>>}
      - {redis: SPOP k 3, racers: 8, expect: $distinct.*}
      - {redis: SCARD k, expect: 0}
      - {redis: ZADD k NX -1 m, racers: 8, expect: $once}
      - {redis: ZADD k GT $racer m, racers: 8}
      - {redis: ZSCORE k m, expect: 7}
