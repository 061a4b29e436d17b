# Prometheus alert rules for Lanternist. LanternistDown expects the job name of prometheus.yaml.
groups:
  - name: lanternist
    rules:
      - alert: LanternistDown
        expr: up{job="lanternist"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} does not answer"
          description: |
            While the daemon is down, documents are not updated, and Postgres retains WAL for its slot.
            1. Run `lanternist status`. If it answers, correct the address or the token in Prometheus.
            2. Otherwise read the last line of the daemon's log, and run `lanternist check`. Both name the fix.
            3. Start the daemon. If it is not needed any more, `lanternist remove` releases the WAL.
          manual: docs/operation/troubleshooting.md

      - alert: LanternistNotReady
        expr: lanternist_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A view on {{ $labels.instance }} cannot be read or is not updated"
          description: |
            Run `lanternist status`. It shows the state of each projector, with the error and the fix.
            - paused: a table has changed. Undo the change, or correct the view and run `lanternist apply`.
              If the status has a line `prepare`, a deployment is unfinished. Complete its migrations, and run `lanternist apply --wait`.
            - stopped or pending: run the command that the status shows.
            - retrying: bring the sink back.
            - waiting or building: the first load is running. Silence this alert until it ends.
          manual: docs/operation/troubleshooting.md

      - alert: LanternistConsumerStopped
        expr: lanternist_projector_state{sink="stream",state="stopped"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.projector }} on {{ $labels.instance }} has stopped"
          description: |
            A relay, a queue, a process or the audit index handles no events. They wait in the journal. Views continue.
            1. Run `lanternist status`. It shows the error and the fix.
            2. Remove the cause, then restart the daemon. With `on_fatal: retry`, it continues without a restart.
          manual: docs/operation/monitoring.md#readiness

      - alert: LanternistSourceAway
        expr: lanternist_source_connected == 0 or lanternist_source_silent_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} receives no changes from Postgres"
          description: |
            Reads return old documents, and the lag of every projector grows.
            1. Run `lanternist check`. It tests the connection, the privileges and the slot.
            2. Bring Postgres or the network back. The daemon reconnects within 15 seconds.
          manual: docs/operation/troubleshooting.md#unavailable-services

      - alert: LanternistRecovery
        expr: lanternist_recovery_age_seconds < 900
        labels: {severity: warning}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} is recovering from a gap, or has just done so"
          description: |
            The slot was lost, or Postgres went back. Views heal by themselves. Consumers get a gap, and may have missed events.
            1. Run `lanternist status`. It shows the reason, the progress and what was found.
            2. Unless there was a failover, a restore or an upgrade, find out why the slot was lost.
          manual: docs/reference/status.md#recoveries

      - alert: LanternistSourceHeld
        expr: lanternist_source_held == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Postgres holds changes back for the standby at slot {{ $labels.standby_slots }}"
          description: |
            Reads return old documents. Postgres sends a change only after the standbys of synchronized_standby_slots have it.
            1. Run `lanternist check`. It shows whether the standby is disconnected or behind.
            2. Bring the standby back, or remove its slot from synchronized_standby_slots and reload Postgres.
          manual: docs/operation/failover.md

      - alert: LanternistBehind
        expr: lanternist_projector_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.projector }} is {{ $value | humanizeDuration }} behind"
          description: |
            The journal keeps the changes. When it is full, all sinks wait, and Postgres retains WAL.
            1. Run `lanternist status`. If the projector shows an error, repair its sink ({{ $labels.sink }}).
            2. If its lag in events falls, it is catching up. Wait.
            3. Otherwise look for locks or overload in the sink, and for a busy processor on the daemon's machine.
          manual: docs/operation/troubleshooting.md#errors-of-sinks

      - alert: LanternistDeadLetters
        expr: lanternist_dead_letters > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.projector }} has dead letters: {{ $value }} ({{ $labels.class }})"
          description: |
            These documents or events have not reached their sink.
            1. Read the reasons: `lanternist deadletters list --projector {{ $labels.projector }}`.
            2. Correct the row, the view or the sink. The letter of a corrected document disappears.
            3. Send the others again: `lanternist deadletters redrive --projector {{ $labels.projector }}`.
          manual: docs/operation/dead-letters.md

      - alert: LanternistArchiveFailing
        expr: lanternist_archive_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} cannot write to its archive"
          description: |
            New events are not backed up, and the journal keeps them. When it is full, Postgres retains WAL.
            1. Run `lanternist status` for the last error, and `lanternist check`, which tests the store.
            2. Bring the store back, or correct its permissions. The daemon continues without a restart.
          manual: docs/operation/archive.md

      # 10 GB, or half of max_slot_wal_keep_size. Keep the first well below the free space of the primary's disk.
      - alert: LanternistSlotRetainsWAL
        expr: >-
          lanternist_slot_retained_bytes > 10e9
          or lanternist_slot_retained_bytes > (lanternist_slot_limit_bytes > 0) / 2
        labels: {severity: critical}
        annotations:
          summary: "Postgres retains {{ $value | humanize1024 }}B of WAL for {{ $labels.instance }}"
          description: |
            The WAL can fill the primary's disk. Above max_slot_wal_keep_size, Postgres invalidates the slot.
            1. Run `lanternist status`. If it names an open transaction, end it with the SQL that it shows.
            2. If the journal or a disk of the daemon is full, bring the sink back or free some space.
            3. To gain time, raise max_slot_wal_keep_size. Do not drop the slot: that loses changes.
          manual: docs/operation/troubleshooting.md#retained-wal

      - alert: LanternistDiskFull
        expr: lanternist_disk_waiting_seconds > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} waits for disk space or a file descriptor"
          description: |
            No changes are processed, and Postgres retains WAL. Reads continue.
            1. Run `lanternist status`. It names the store and the file.
            2. Enlarge that disk, or delete other files. Never delete files of the journal or the control store.
            The daemon continues without a restart.
          manual: docs/operation/troubleshooting.md#full-disk

      - alert: LanternistProcessStuck
        expr: lanternist_process_stuck_instances > 0
        labels: {severity: warning}
        annotations:
          summary: "Process {{ $labels.process }} has stuck instances: {{ $value }}"
          description: |
            These instances do not continue until an operator decides.
            1. Run `lanternist processes stuck`. It lists their keys and reasons.
            2. Remove the cause, then run `lanternist processes resume {{ $labels.process }} KEY --why TEXT`.
            3. To end an instance, use `undo` instead of `resume`. `cancel` ends it without undoing its steps.
          manual: docs/processes/operations.md

      - alert: LanternistProcessOverdue
        expr: lanternist_process_overdue_instances > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Process {{ $labels.process }} has overdue instances: {{ $value }}"
          description: |
            A timer is late, or these instances still wait after the last timer of their state.
            1. Run `lanternist processes stuck` for their keys.
            2. `lanternist processes show {{ $labels.process }} KEY` shows the awaited event or call. Repair its service.
            3. If the event will never come, run `lanternist processes undo {{ $labels.process }} KEY --why TEXT`.
          manual: docs/processes/operations.md

      # Only the nodes of a cluster have the metrics of the following rules.
      - alert: LanternistNoLeader
        expr: lanternist_cluster_duty_vacant{duty="source"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster of {{ $labels.instance }} has no leader"
          description: |
            Documents are not updated, reads with a token fail, and Postgres retains WAL.
            1. Run `lanternist status`. It shows why each running node does not take over.
            2. Start a node that is down, or let a running one reach the source.
            3. If all running nodes have other settings, run `lanternist step-down --to NODE --adopt`.
          manual: docs/operation/cluster.md#failures

      - alert: LanternistStateAway
        expr: lanternist_cluster_reachable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Lanternist on {{ $labels.instance }} cannot reach the state of its cluster"
          description: |
            This node writes nothing. If all nodes have this alert, documents are not updated, and Postgres retains WAL.
            1. Run `lanternist check` on its machine. It tests journal.url.
            2. Bring that server or the network back. The node continues without a restart.
          manual: docs/operation/cluster.md#failures

      - alert: LanternistNoStandby
        expr: lanternist_cluster_nodes_ready < 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster of {{ $labels.instance }} has no node that is ready to take over"
          description: |
            If the leader fails now, changes wait until another node has started or has loaded the tables.
            1. Run `lanternist status`. It shows each node, and why it is not ready.
            2. Start a node that is down. If a node is loading the tables, silence this alert until that ends.
          manual: docs/operation/cluster.md#failures

      - alert: LanternistSettingsDiffer
        expr: lanternist_cluster_digest_differs == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The settings of {{ $labels.instance }} differ from those of its cluster"
          description: |
            This node takes no duty. Its log names the sections that differ.
            - If its files are outdated, give it those of the leader.
            - If they are the new ones, run `lanternist step-down --to NODE --adopt`, and update the other nodes.
          manual: docs/operation/cluster.md#change-the-configuration
