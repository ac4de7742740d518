# Alert rules for Prometheus 2.0 and later. The scrape job must be called gatehouse
# (docs/operations/monitoring.md). Each alert links to its entry in the runbook.
groups:
  - name: gatehouse
    rules:
      - alert: GatehouseNoMajority
        expr: max(gatehouse_cluster_quorum) < 1 or sum(up{job="gatehouse"} unless on(instance) last_over_time(gatehouse_cluster_inference_node[7d]) == 1) <= count(up{job="gatehouse"} unless on(instance) last_over_time(gatehouse_cluster_inference_node[7d]) == 1) / 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No majority of the nodes is reachable. Nothing can be verified.
          runbook_url: docs/runbook.md#no-majority
      - alert: GatehouseNodeAway
        expr: up{job="gatehouse"} == 0 or gatehouse_cluster_members_up < gatehouse_cluster_members
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A node is down or sealed. The cluster may not survive the loss of another one.
          runbook_url: docs/runbook.md#one-node-is-away
      - alert: GatehouseAlarm
        expr: gatehouse_alarm{alarm!~"canary_rolled_back|recomputation_stalled|pack_not_loaded|list_outdated|trust_stale"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised the alarm {{ $labels.alarm }}."
          runbook_url: docs/runbook.md#alarms-in-a-nodes-log
      - alert: GatehouseCanaryRolledBack
        expr: max by (job) (gatehouse_alarm{alarm="canary_rolled_back"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The canary of the next model pack was rolled back automatically.
          runbook_url: docs/runbook.md#a-canary-was-rolled-back
      - alert: GatehouseRecomputationStalled
        expr: max by (job) (gatehouse_alarm{alarm="recomputation_stalled"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The recomputation of stored faces for the next model pack makes no progress.
          runbook_url: docs/runbook.md#the-recomputation-is-stalled
      - alert: GatehousePackNotLoaded
        expr: gatehouse_alarm{alarm="pack_not_loaded"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not loaded a model pack that the cluster uses."
          runbook_url: docs/runbook.md#a-node-cannot-load-a-model-pack
      - alert: GatehouseListOutdated
        expr: max by (job) (gatehouse_alarm{alarm="list_outdated"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The content of a screening list is older than is usual for its publisher.
          runbook_url: docs/runbook.md#a-screening-list-is-outdated
      - alert: GatehouseTrustStale
        expr: max by (job) (gatehouse_alarm{alarm="trust_stale"}) == 1
        labels: {severity: warning}
        annotations:
          summary: A master list or a CRL is stale, or UIDAI's certificates have expired.
          runbook_url: docs/runbook.md#a-trust-store-is-stale
      - alert: GatehouseDiskFull
        expr: gatehouse_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full. It accepts no pictures.
          runbook_url: docs/runbook.md#a-disk-is-full
      - alert: GatehouseDiskFullSoon
        expr: gatehouse_disk_full_expected_seconds > 0 and gatehouse_disk_full_expected_seconds - time() < 30 * 86400
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within 30 days.
          runbook_url: docs/runbook.md#a-disk-is-full
      - alert: GatehouseErrors
        expr: sum(rate(gatehouse_http_requests_total{code=~"5.."}[5m])) > 0.01 * sum(rate(gatehouse_http_requests_total[5m]))
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: More than 1 % of the requests fail.
          runbook_url: docs/runbook.md#requests-fail
      - alert: GatehouseOverloaded
        expr: sum(rate(gatehouse_http_requests_total{code="429"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Verifications are refused because there are too many.
          runbook_url: docs/runbook.md#verifications-are-slow-or-refused
      - alert: GatehouseSlow
        expr: histogram_quantile(0.95, sum by (le) (rate(gatehouse_stage_seconds_bucket{stage="total"}[10m]))) > 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One verification in twenty takes longer than 3 seconds.
          runbook_url: docs/runbook.md#verifications-are-slow-or-refused
      - alert: GatehouseNearCapacity
        expr: max by (job) (gatehouse_anomaly{alarm="load_high"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The cluster runs at more than 70 % of its capacity.
          runbook_url: docs/runbook.md#what-to-buy
      - alert: GatehouseGalleryLoading
        expr: gatehouse_gallery_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been loading its face galleries for 15 minutes and verifies nobody."
          runbook_url: docs/runbook.md#a-gallery-does-not-load
      - alert: GatehousePicturesLost
        expr: gatehouse_copies_lost > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No node has an intact copy of some pictures.
          runbook_url: docs/runbook.md#pictures-are-missing
      - alert: GatehousePicturesMissing
        expr: gatehouse_copies_missing > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lacked pictures for an hour."
          runbook_url: docs/runbook.md#pictures-are-missing
      - alert: GatehouseNoBackup
        expr: max(gatehouse_backup_enabled and gatehouse_sealed == 0) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: The cluster has had no backup for a day. If its servers are lost, so is its data.
          runbook_url: docs/runbook.md#back-it-up
      - alert: GatehouseCertificateExpires
        expr: gatehouse_cluster_certificate_expiry_seconds > 0 and gatehouse_cluster_certificate_expiry_seconds - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The cluster certificate of {{ $labels.instance }} expires within a week and has not been renewed.
          runbook_url: docs/runbook.md#a-certificate-has-expired
      - alert: GatehouseForwardingStuck
        expr: gatehouse_forward_alarm == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Audit events do not reach {{ $labels.sink }}.
          runbook_url: docs/runbook.md#audit-events-are-not-forwarded
      - alert: GatehouseWebhooksStuck
        expr: max(gatehouse_webhooks_alarm) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A webhook has not been reached for more than five minutes.
          runbook_url: docs/runbook.md#webhooks
      - alert: GatehouseConnectorFailing
        expr: max(gatehouse_connectors_failing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A connector does not answer, so a tenant's customers go to review.
          runbook_url: docs/runbook.md#a-connector-keeps-failing
      - alert: GatehouseManyRejected
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_rejections"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "More than 15 % of the verifications of {{ $labels.tenant }} are rejected."
          runbook_url: docs/runbook.md#many-are-rejected
      - alert: GatehouseManyErrors
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_errors"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the verifications of {{ $labels.tenant }} end in an error."
          runbook_url: docs/runbook.md#anomaly-alarms
      - alert: GatehouseManyAttacks
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_attacks"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Unusually many verifications of {{ $labels.tenant }} look like fraud."
          runbook_url: docs/runbook.md#anomaly-alarms
      - alert: GatehouseVolumeHigh
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="volume_high"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.tenant }} has over 30 % more verifications than usual at this time."
          runbook_url: docs/runbook.md#anomaly-alarms
      - alert: GatehouseVolumeLow
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="volume_low"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.tenant }} has over 30 % fewer verifications than usual at this time."
          runbook_url: docs/runbook.md#anomaly-alarms
