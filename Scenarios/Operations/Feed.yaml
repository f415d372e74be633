title: A watcher's view ends equal to its bucket
story: >
  A watcher is killed twice and resumes from its cursor. Meanwhile clients overwrite, delete and let expire, two nodes are
  killed, and a sixth joins. The view that the watcher's events build must equal the bucket in the end.
stages: [processes]
only by name: true
parameters: {keys: 20000, key: /types/lww/buckets/people/keys/p}
cluster: {nodes: 5, partitions: 256}

timeline:
  - run: coterie import people - --type lww
    input: '<<$keys;|{"key":"p$i","value":"v$i","indexes":[{"name":"group_int","value":"$(i // 10)"}]}>>'
  - name: load
    wait: false
    on: [n1, n2]
    failures: at least 0
    calls:
      - {http: PUT $key$(n * 7919 % $(keys + 100)), input: a$n}
      - {http: DELETE $key$(n * 104729 % $(keys + 100)), expect: 204|404.*}
      - {http: PUT $key$(n * 1009 % $(keys + 100)), input: b$n}
      - {http: "PUT $key$(n * 31 % $(keys + 100))?ttl=1s", input: c$n}
      - {http: PUT $key$(n % $(keys + 100)), input: d$n}
  - {status: n1, keep: {began: $now}}
  - &watcher {watch: people --type lww --snapshot --cursor-file people.cursor, name: watcher}
  - {follow: watcher, rounds: $(keys // 2)}
  - {status: n1, report: {"a snapshot, keys a second": $(watcher * 1000 // $(now - began))}}
  - end: watcher
  - kill: n3
  - *watcher
  - {follow: load, rounds: 100}
  - end: watcher
  - {run: coterie local start n3}
  - {run: coterie local add-node, name: join, wait: false}
  - {follow: load, rounds: 100}
  - *watcher
  - follow: join
  - end: join
  - status: n6
  - kill: n4
  - {follow: load, rounds: 100}
  - end: load
  - {compare view: people --type lww, within: 2m, report: {keys in the view: $rows}}
  - repeat: 21
    steps:
      - after: $(turn * 73 % 200)ms
        on: n1
        calls:
          - {http: PUT $(key)robe, input: v$turn}
          - {view: probe, expect: v$turn, within: 2m, report: {"from a write to its event, ms": $ms}}
  - end: watcher
