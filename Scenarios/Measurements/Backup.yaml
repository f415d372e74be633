title: The time and memory of a backup and of a restore
story: >
  Three nodes without other load hold a million Redis strings of 100 bytes. They are saved, and restored into a new cluster
  of three, which must then have as many keys.
stages: [processes]
only by name: true
parameters: {keys: 1000000}
cluster: {partitions: 256}

timeline:
  - run: coterie bench --door redis --workload get --keys $keys --count 1 --warmup 0s
  - {run: coterie backup create full, report: {create: "$(ms / 1000) s, $(peak_bytes // 1048576) MiB"}}
  - kill: all
  - {run: coterie local up --nodes 3 --base-port 0 --detach, in: target}
  - {run: coterie backup restore ../full, in: target, report: {restore: "$(ms / 1000) s, $(peak_bytes // 1048576) MiB"}}
  - {redis: DBSIZE, in: target, expect: $keys}
