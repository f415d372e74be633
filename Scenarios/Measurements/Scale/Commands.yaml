title: Redis commands on collections of $size entries
story: >
  Fifty clients of redis-benchmark give one command at a time. Another client measures how long its GET waits beside those
  commands. A node that is killed writes no profile, so all are stopped in the end: make dist trains on this.
stages: [processes]
only by name: true
parameters: {size: [100, 1000, 10000], requests: 1000}
cluster: {partitions: 256}

timeline:
  - repeat: {command: [HSET hash __rand_int__ v, ZADD scores __rand_int__ __rand_int__, PFADD sketch __rand_int__, SADD set __rand_int__]}
    steps: [run: redis-benchmark -p $port -n $(size * 3) -P 16 -r $size -q $command]
  - repeat:
      command:
        - HSET hash __rand_int__ w
        - HGET hash __rand_int__
        - HLEN hash
        - HGETALL hash
        - SMEMBERS set
        - SINTER set set
        - PFADD sketch __rand_int__
        - PFCOUNT sketch sketch
        - ZRANK scores __rand_int__
        - ZINCRBY scores 1.5 __rand_int__
        - ZREVRANGE scores 0 9
        - ZREM scores __rand_int__
        - INCR counter
        - SET __rand_int__ v EX 1
    steps:
      - {name: neighbour, wait: false, on: n1, redis: GET none, report: {"$command: a GET beside it, ms": $ms}}
      - run: redis-benchmark -p $port -n $requests -r $size --csv $command
        on: n1
        expect: '.*\n"[^"]*","(?<rate>[\d.]+)"(,"[\d.]+"){4},"(?<p99>[\d.]+).*'
        report: {$command: "$rate/s, p99 $p99 ms"}
      - end: neighbour
  - {status: n1, report: {the most memory of n1: $(peak_bytes // 1000000) MB}}
  - stop: all
