# Alert rules for Prometheus 2.0 and later. The scrape job must be called gatehouse
# (docs/operations/monitoring.md). Each alert names its section of the runbook twice:
#   runbook_url  a link to the manual on a node, one that is up if there is any. It assumes that
#                the label instance is the node's HOST:PORT, and that the node runs 0.4.0 or later.
#   runbook      the argument for 'gatehouse manual', which needs no node.
groups:
  - name: gatehouse
    rules:
      - alert: GatehouseNoMajority
        expr: max(gatehouse_cluster_quorum) < 1 or sum(up{job="gatehouse"} unless on(instance) last_over_time(gatehouse_cluster_inference_node[7d]) == 1) <= count(up{job="gatehouse"} unless on(instance) last_over_time(gatehouse_cluster_inference_node[7d]) == 1) / 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No majority of the nodes is reachable. Nothing can be verified.
          runbook: docs/runbook.md#no-majority
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#no-majority
      - alert: GatehouseNodeAway
        expr: up{job="gatehouse"} == 0 or gatehouse_cluster_members_up < gatehouse_cluster_members
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A node is down or sealed. The cluster may not survive the loss of another one.
          runbook: docs/runbook.md#one-node-is-away
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#one-node-is-away
      - alert: GatehouseAlarm
        expr: gatehouse_alarm{alarm!~"backup_late|tenant_locked|canary_rolled_back|recomputation_stalled|pack_not_loaded|list_outdated|trust_stale|webhook_filling"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised the alarm {{ $labels.alarm }}."
          runbook: docs/runbook.md#alarms-in-a-nodes-log
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#alarms-in-a-nodes-log
      - alert: GatehouseBackupFailing
        expr: max by (job) (gatehouse_alarm{alarm="backup_late"}) == 1
        labels: {severity: critical}
        annotations:
          summary: The backup fails or is late. If the servers are lost, so is the newest data.
          runbook: docs/runbook.md#the-backup-is-missing-or-fails
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#the-backup-is-missing-or-fails
      - alert: GatehouseTenantLocked
        expr: gatehouse_alarm{alarm="tenant_locked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use a tenant's key in the HSM, and so cannot serve that tenant."
          runbook: docs/runbook.md#a-tenant-is-locked
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-tenant-is-locked
      - alert: GatehouseCanaryRolledBack
        expr: max by (job) (gatehouse_alarm{alarm="canary_rolled_back"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The canary of the next model pack was rolled back automatically.
          runbook: docs/runbook.md#a-canary-was-rolled-back
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-canary-was-rolled-back
      - alert: GatehouseRecomputationStalled
        expr: max by (job) (gatehouse_alarm{alarm="recomputation_stalled"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The recomputation of stored faces for the next model pack makes no progress.
          runbook: docs/runbook.md#the-recomputation-is-stalled
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#the-recomputation-is-stalled
      - alert: GatehousePackNotLoaded
        expr: gatehouse_alarm{alarm="pack_not_loaded"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not loaded a model pack that the cluster uses."
          runbook: docs/runbook.md#a-node-cannot-load-a-model-pack
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-node-cannot-load-a-model-pack
      - alert: GatehouseListOutdated
        expr: max by (job) (gatehouse_alarm{alarm="list_outdated"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The content of a screening list is older than is usual for its publisher.
          runbook: docs/runbook.md#a-screening-list-is-outdated
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-screening-list-is-outdated
      - alert: GatehouseTrustStale
        expr: max by (job) (gatehouse_alarm{alarm="trust_stale"}) == 1
        labels: {severity: warning}
        annotations:
          summary: A master list or a CRL is stale, or UIDAI's certificates have expired.
          runbook: docs/runbook.md#a-trust-store-is-stale
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-trust-store-is-stale
      - alert: GatehouseDiskFull
        expr: gatehouse_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full. It accepts no pictures.
          runbook: docs/runbook.md#a-disk-is-full
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-disk-is-full
      - alert: GatehouseDiskFullSoon
        expr: gatehouse_disk_full_expected_seconds > 0 and gatehouse_disk_full_expected_seconds - time() < 30 * 86400
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within 30 days.
          runbook: docs/runbook.md#a-disk-is-full
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-disk-is-full
      - alert: GatehouseErrors
        expr: sum(rate(gatehouse_http_requests_total{code=~"5.."}[5m])) > 0.01 * sum(rate(gatehouse_http_requests_total[5m]))
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: More than 1 % of the requests fail.
          runbook: docs/runbook.md#requests-fail
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#requests-fail
      - alert: GatehouseOverloaded
        expr: sum(rate(gatehouse_http_requests_total{code="429"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Verifications are refused because there are too many.
          runbook: docs/runbook.md#verifications-are-slow-or-refused
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#verifications-are-slow-or-refused
      - alert: GatehouseSlow
        expr: histogram_quantile(0.95, sum by (le) (rate(gatehouse_stage_seconds_bucket{stage="total"}[10m]))) > 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One verification in twenty takes longer than 3 seconds.
          runbook: docs/runbook.md#verifications-are-slow-or-refused
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#verifications-are-slow-or-refused
      - alert: GatehouseNearCapacity
        expr: max by (job) (gatehouse_anomaly{alarm="load_high"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The cluster runs at more than 70 % of its capacity.
          runbook: docs/runbook.md#what-to-buy
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#what-to-buy
      - alert: GatehouseGPUSaturated
        expr: avg_over_time(gatehouse_device_load[5m]) > 0.9 or min_over_time(gatehouse_device_waiting[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The GPU {{ $labels.device }} of {{ $labels.instance }} has been saturated for 15 minutes."
          runbook: docs/runbook.md#a-gpu-fails-or-is-saturated
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-gpu-fails-or-is-saturated
      - alert: GatehouseGalleryLoading
        expr: gatehouse_gallery_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been loading its face galleries for 15 minutes and verifies nobody."
          runbook: docs/runbook.md#a-gallery-does-not-load
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-gallery-does-not-load
      - alert: GatehousePicturesLost
        expr: gatehouse_copies_lost > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No node has an intact copy of some pictures.
          runbook: docs/runbook.md#pictures-are-missing
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#pictures-are-missing
      - alert: GatehousePicturesMissing
        expr: gatehouse_copies_missing > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lacked pictures for an hour."
          runbook: docs/runbook.md#pictures-are-missing
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#pictures-are-missing
      - alert: GatehouseNoBackup
        expr: max(gatehouse_backup_enabled and gatehouse_sealed == 0) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: The cluster has had no backup for a day. If its servers are lost, so is its data.
          runbook: docs/runbook.md#back-it-up
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#back-it-up
      - alert: GatehouseCertificateExpires
        expr: gatehouse_cluster_certificate_expiry_seconds > 0 and gatehouse_cluster_certificate_expiry_seconds - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The cluster certificate of {{ $labels.instance }} expires within a week and has not been renewed.
          runbook: docs/runbook.md#a-certificate-has-expired
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-certificate-has-expired
      - alert: GatehouseForwardingStuck
        expr: gatehouse_forward_alarm == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Audit events do not reach {{ $labels.sink }}.
          runbook: docs/runbook.md#audit-events-are-not-forwarded
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#audit-events-are-not-forwarded
      - alert: GatehouseWebhooksStuck
        expr: max(gatehouse_webhooks_alarm) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A webhook has not been reached for more than five minutes.
          runbook: docs/runbook.md#webhooks
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#webhooks
      - alert: GatehouseWebhookFilling
        expr: max by (job) (gatehouse_alarm{alarm="webhook_filling"}) == 1
        labels: {severity: warning}
        annotations:
          summary: A webhook's queue is half full. When it is full, events are dropped.
          runbook: docs/runbook.md#a-webhooks-queue-is-filling
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-webhooks-queue-is-filling
      - alert: GatehouseConnectorFailing
        expr: max(gatehouse_connectors_failing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A connector does not answer, so a tenant's customers go to review.
          runbook: docs/runbook.md#a-connector-keeps-failing
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#a-connector-keeps-failing
      - alert: GatehouseManyRejected
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_rejections"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "More than 15 % of the verifications of {{ $labels.tenant }} are rejected."
          runbook: docs/runbook.md#many-are-rejected
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#many-are-rejected
      - alert: GatehouseManyErrors
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_errors"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the verifications of {{ $labels.tenant }} end in an error."
          runbook: docs/runbook.md#anomaly-alarms
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#anomaly-alarms
      - alert: GatehouseManyAttacks
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="many_attacks"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Unusually many verifications of {{ $labels.tenant }} look like fraud."
          runbook: docs/runbook.md#anomaly-alarms
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#anomaly-alarms
      - alert: GatehouseVolumeHigh
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="volume_high"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.tenant }} has over 30 % more verifications than usual at this time."
          runbook: docs/runbook.md#anomaly-alarms
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#anomaly-alarms
      - alert: GatehouseVolumeLow
        expr: max by (job, tenant) (gatehouse_anomaly{alarm="volume_low"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.tenant }} has over 30 % fewer verifications than usual at this time."
          runbook: docs/runbook.md#anomaly-alarms
          runbook_url: https://{{ query "sort_desc(up{job='gatehouse'})" | first | label "instance" }}/manual/runbook.html#anomaly-alarms
