title: Nothing is left of deleted keys
story: >
  A million keys are written and deleted. Every tombstone must be collected. What then remains in a node's directory is
  constant: the open segment, and those that wait for a checkpoint.
stages: [processes]
only by name: true
parameters: {keys: 1000000, most: 40000000}
cluster:
  partitions: 256
  durability: os
  settings:
    storage.segmentBytes: 8MiB
    storage.checkpointBytes: 8MiB
    replication.roundInterval: 1s
    replication.markersRemembered: 1000000

timeline:
  - {run: coterie bench --workload get --blind --bucket deletes --keys $keys --count 1 --warmup 0s}
  - {status: all, within: 1m, figures: {storage.keys: $(keys * 3)}}
  - {run: coterie bucket drop deletes --yes, report: {"deleting, ms": $ms}}
  - {status: all, within: 30m, figures: {storage.keys: none}, report: {"collecting the tombstones, ms": $ms}}
  - repeat: {node: [n1, n2, n3]}
    steps:
      - {status: $node, within: 3m, figures: {directory_bytes: at most $most}, report: {bytes left on $node: $directory_bytes}}
