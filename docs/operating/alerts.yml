# Alert rules for Prometheus. They expect Coterie's nodes in a job named coterie.
groups:
  - name: coterie
    rules:
      - alert: CoterieQuorumLost
        expr: coterie_partitions_without_quorum > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no quorum for {{ $value }} partitions. Start the missing nodes."
      - alert: CoterieNodeDown
        expr: up{job="coterie"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. There is less redundancy, and tombstones accumulate."
      - alert: CoterieRequestsFail
        expr: >
          sum by (instance) (rate(coterie_request_errors_total{code=~"insufficient_replicas|timeout|overloaded|not_in_sync|owner_lost|read_only|disk_full|corrupt|io_error|internal_error"}[5m]))
          > 0.01 * sum by (instance) (rate(coterie_requests_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the requests at {{ $labels.instance }} fail for a reason in the cluster."
      - alert: CoterieDiskTrouble
        expr: coterie_disk_well == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, read-only, stalled or backlogged."
      - alert: CoterieDiskFillsUp
        expr: predict_linear(coterie_disk_free_bytes[6h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this pace the disk of {{ $labels.instance }} is full within a day."
      - alert: CoterieFsyncSlow
        expr: histogram_quantile(0.99, rate(coterie_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One fsync in a hundred takes more than 250 ms at {{ $labels.instance }}."
      - alert: CoterieReplicationLags
        expr: coterie_replication_lag_seconds > 600 and coterie_peer_up == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not caught up with {{ $labels.peer }} for ten minutes."
      - alert: CoterieHintsDropped
        expr: increase(coterie_events_total{event=~"hints_dropped|hints_lost"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused or lost hints. Anti-entropy will repair their owner."
      - alert: CoterieRecordsCorrupt
        expr: increase(coterie_events_total{event="corrupt_records"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt records. Check its disk."
      - alert: CoterieRebalanceStalled
        expr: coterie_rebalance_slots_left > 0 and changes(coterie_rebalance_slots_left[30m]) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "No slot has moved for half an hour. coterie cluster watch says what they wait for."
      - alert: CoterieClockWrong
        expr: abs(coterie_clock_offset_seconds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the majority's by {{ $value }} s."
      - alert: CoterieCertificateExpires
        expr: coterie_certificate_remaining_seconds < 21 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
