title: Index queries among $records records
story: >
  Each term belongs to ten keys that lie far apart. Every query must return exactly its keys, in order. How long does it
  take on five nodes, and how many records do all nodes read for it?
stages: [processes]
only by name: true
parameters: {records: 1000000, index: /buckets/people/index, byTerm: "k$(i % 10)-$(i // 10 + 10000000)"}
cluster: {nodes: 5, partitions: 256}

timeline:
  - run: coterie import people -
    input: '<<$records;|{"key":"$byTerm","value":"vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv","indexes":[{"name":"team_int","value":"$(i // 10)"}]}>>'
  - {status: all, within: 2m, figures: {storage.keys: at least $(records * 3)}, keep: {read: $(counters.listed_records)}}
  - {http: GET $index/team_int/$n, on: n1, times: 21, expect: '200 {"keys":[<<10,|"$byTerm">>]}', report: {"one term, ms": $ms}}
  - {status: all, report: {"one term, records read": $(counters.listed_records - read / 21)}}
  - repeat:
      - {what: terms, range: team_int/0/$records, key: $byTerm}
      - {what: $key, range: "%24key/k/l", key: &byKey "k$(i * 10 // records)-$(i % $(records // 10) + 10000000)"}
      - {what: $bucket, range: "%24bucket/_", key: *byKey}
    steps:
      - repeat: [{size: 100, pages: 21}, {size: 1000, pages: $(records // 1000)}]
        steps:
          - {status: all, keep: {read: $(counters.listed_records), began: $now, more: "", next: ""}}
          - http: GET $index/$range?max_results=$size$more$next
            on: n1
            times: $pages
            expect: '200 \{("continuation":"(?<next>[^"]*)",)?"keys":\[<<$size,|"$key">>\]\}'
            keep: {more: "&continuation=", took: $(now - began)}
            report: {"$what, a page of $size, ms": $ms}
          - status: all
            report: {"$what, $pages pages of $size": "$took ms, $(counters.listed_records - read) records read"}
