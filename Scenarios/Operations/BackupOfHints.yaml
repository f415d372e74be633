title: A backup has what only hints hold, and what is being handed over
story: >
  n1 is cut off and takes writes alone, so only its hints have the keys that it does not own. A backup must have them all.
  So must every backup that is made while a sixth node joins.
stages: [processes]
only by name: true
cluster: {nodes: 5}

timeline:
  - {partition: [[n1], [n2, n3, n4, n5]], breaks: true}
  - {http: GET /ready, on: n1, within: 2m, expect: .*4 of 5 members.*}
  - {http: "PUT /buckets/alone/keys/$n?w=1&dw=0", input: $n, on: n1, times: 300, expect: 204}
  - {status: n1, figures: {hints.count: at least 1}}
  - {run: coterie backup create hints, expect: .*saved 300 keys.*}
  - heal: network
  - {await: no hints are left, within: 2m}
  - {name: backups, wait: false, calls: [{run: coterie backup create moving$n, expect: .*saved 300 keys.*}]}
  - run: coterie local add-node
  - end: backups
