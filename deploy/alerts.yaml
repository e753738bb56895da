# Prometheus alert rules for Gossip nodes. Add this file to rule_files in prometheus.yml.
# After a change, run: promtool test rules alerts.test.yaml
groups:
  - name: gossip-nodes
    rules:
      # A node that is down has no metrics of its own. It is recognized by the job's name, or by
      # having served metrics within the last day.
      - alert: GossipNodeDown
        expr: >-
          up{job="gossip"} == 0
          or (up == 0 and on (job, instance) last_over_time(gossip_ready[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down, or refuses the scrape."

      - alert: GossipNodeNotReady
        expr: gossip_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready. Run gossip status."

      # One rule covers every code, including those that later versions or other packages add.
      - alert: GossipNodeHasProblem
        expr: sum by (job, instance, code) (gossip_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the problem {{ $labels.code }}. Run gossip status."

      - alert: GossipSiteHasUnsentMessages
        expr: gossip_site_unsent_age_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The hub lacks messages of {{ $labels.instance }} that are over an hour old."

      # A site needs only one node of its hub. Choose a time that is unusual for your sites.
      - alert: GossipSiteOffline
        expr: min by (job, site) (gossip_site_offline_seconds) > 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The site {{ $labels.site }} has been offline for over a day."

      - alert: GossipTopicNotCurrent
        expr: gossip_topic_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A topic is not current on {{ $labels.instance }}. Run gossip status."

      - alert: GossipPeerUnreachable
        expr: gossip_partitions > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach all of its peers. Run gossip peers."

      # A node that restarts during a partition has lost no peer since its start.
      - alert: GossipNodeIsolated
        expr: gossip_peers_connected == 0 and on (job) count by (job) (gossip_ready) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no connected peers. Run gossip doctor."

      - alert: GossipNodeKeyShared
        expr: gossip_twins > 0
        labels: {severity: critical}
        annotations:
          summary: "Another process uses the key of {{ $labels.instance }}. Run gossip status."

      - alert: GossipCommitsSlow
        expr: histogram_quantile(0.99, rate(gossip_fsync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Commits on {{ $labels.instance }} take more than 0.5 s. Check its disk."

      - alert: GossipLimitReached
        expr: increase(gossip_limit_rejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reached the limit {{ $labels.limit }}. Run gossip limits --wide."

      - alert: GossipQuotaExceeded
        expr: gossip_quotas_exceeded > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Retention cannot keep {{ $labels.instance }} within a quota. Run gossip doctor."

      - alert: GossipSeriesOmitted
        expr: gossip_series_omitted > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} omits the metrics of some {{ $labels.kind }}s.
            Raise sizes.metric-series-max.

  - name: gossip-replication
    rules:
      - alert: GossipEntriesLost
        expr: increase(gossip_slots_lost_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gave up entries that no peer could serve."

      - alert: GossipLogClosed
        expr: increase(gossip_logs_closed_total[10m]) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} closed a log. Look for a fork: gossip topics --closed."

      - alert: GossipRoundsFailing
        expr: increase(gossip_rounds_failed_total[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "Anti-entropy rounds of {{ $labels.instance }} keep failing. Run gossip sync."

      - alert: GossipPeerBanned
        expr: increase(gossip_peers_banned_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} banned a peer for invalid data. Run gossip peers."

  # A consumer is behind if more than 10,000 messages wait, if the oldest is more than 5 minutes
  # old, or if it has a lag that never falls. The function resets counts how often a value fell.
  # The lag in entries counts too, because a node omits the other figures if its store is slow.
  - name: gossip-consumers
    rules:
      - alert: GossipSubscriptionBehind
        expr: >-
          gossip_subscription_lag_messages > 10000 or gossip_subscription_lag_seconds > 300
          or gossip_subscription_lag > 10000
          or (gossip_subscription_lag > 0 and resets(gossip_subscription_lag[5m]) == 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Subscription {{ $labels.subscription }} of {{ $labels.topic }} on {{ $labels.instance }}
            is behind. Run gossip subscription list.

      # Every node reports the same groups.
      - alert: GossipGroupBehind
        expr: >-
          max by (job, topic, group) (
          gossip_group_lag_messages > 10000 or gossip_group_lag_seconds > 300
          or gossip_group_lag > 10000
          or (gossip_group_lag > 0 and resets(gossip_group_lag[5m]) == 0))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Consumer group {{ $labels.group }} of {{ $labels.topic }} is behind.
            Run gossip group list.

      - alert: GossipGroupHasDeadLetters
        expr: max by (job, topic, group) (gossip_group_dead_letters) > 0
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} of {{ $labels.topic }} has dead letters."

      - alert: GossipGroupLostEntries
        expr: max by (job, topic, group) (increase(gossip_group_lost_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            Retention deleted entries of {{ $labels.topic }} before consumer group
            {{ $labels.group }} handled them.

      - alert: GossipActorBehind
        expr: >-
          (gossip_actor_lag_messages > 10000 or gossip_actor_lag_seconds > 300
          or gossip_actor_lag > 10000
          or (gossip_actor_lag > 0 and resets(gossip_actor_lag[5m]) == 0))
          unless gossip_actor_parked == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Topic actor {{ $labels.actor }} of {{ $labels.topic }} on {{ $labels.instance }}
            is behind. Run gossip actor list.

      # An actor that retries by itself is not parked during each attempt.
      - alert: GossipActorParked
        expr: max_over_time(gossip_actor_parked[2m]) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            Topic actor {{ $labels.actor }} of {{ $labels.topic }} on {{ $labels.instance }}
            is parked. Run gossip actor list.

  - name: gossip-mqtt
    rules:
      # The deleted messages need not have matched the session's filters.
      - alert: GossipMqttSessionOvertaken
        expr: increase(gossip_mqtt_sessions_overtaken_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            Retention on {{ $labels.instance }} deleted messages that an MQTT session had not read.
            The node's log names the client.

  # Every instance reports the same table. GossipNodeHasProblem covers one that cannot be read.
  - name: gossip-outbox
    rules:
      - alert: GossipOutboxBehind
        expr: max by (job, context) (gossip_outbox_age_seconds) > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A row in the outbox of {{ $labels.context }} has been due for over 5 minutes."

      - alert: GossipOutboxRowsFailing
        expr: max by (job, context) (gossip_outbox_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Rows in the outbox of {{ $labels.context }} keep failing. Run gossip status."
