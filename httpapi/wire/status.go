package wire

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Status is the body of /v1/status.
type Status struct {
	Version    string            `json:"version"`
	Epoch      string            `json:"epoch" doc:"The source's system identifier and timeline."`
	Deployment string            `json:"deployment,omitempty" doc:"The source's system identifier, the database and the slot: 7351234567890123456/shop/lanternist."`
	Started    time.Time         `json:"started"`
	Ready      bool              `json:"ready" doc:"Every view can be read and is kept up to date."`
	NotReady   []string          `json:"not_ready" doc:"What keeps the daemon from being ready."`
	Starting   string            `json:"starting,omitempty" doc:"What the daemon waits for while it starts. Until then, nothing else is known."`
	Source     SourceStatus      `json:"source"`
	Journal    JournalStatus     `json:"journal"`
	Mirror     MirrorStatus      `json:"mirror"`
	Load       LoadStatus        `json:"load"`
	Projectors []ProjectorStatus `json:"projectors" doc:"Ordered by name."`
	// Sinks is empty without httpapi.Parts.Sinks.
	Sinks  []projectors.SinkStatus `json:"sinks" doc:"What the projectors of each sink share: circuit, memory, size of writes."`
	Jobs   []Job                   `json:"jobs" doc:"Long work, in the order in which it began. See /v1/jobs."`
	Frozen []FrozenStatus          `json:"frozen" doc:"Views as of moments."`
	// DeadLetters counts the dead letters that exist now, without the inactive ones.
	DeadLetters []deadletter.Depth `json:"dead_letters" doc:"How many there are, and since when, by projector and class."`
	// InactiveDeadLetters is usually absent.
	InactiveDeadLetters []deadletter.Depth `json:"inactive_dead_letters,omitempty" doc:"Dead letters of generations that are being built, or are kept for a rollback. They raise no alert."`
	// Recoveries is absent before the first gap.
	Recoveries []Recovery `json:"recoveries,omitempty" doc:"The last 20 recoveries from gaps of the source, the newest first."`
	// Kept is usually absent.
	Kept []KeptBacklog `json:"kept,omitempty" doc:"Relays and queues that are no longer configured, and whose backlogs are kept."`
	// Alert is absent if no webhook is configured.
	Alert *AlertStatus `json:"dead_letters_alert,omitempty" doc:"The state of the webhook for dead letters."`
	// Checkpoints is absent without an archive.
	Checkpoints *CheckpointsStatus `json:"checkpoints,omitempty" doc:"Copies of the mirror."`
	Waiting     int                `json:"waiting" doc:"Requests that wait for a token."`
	// Disks is usually empty.
	Disks []disk.Waiting `json:"disks" doc:"Stores that wait for room on their disk, or for a file descriptor. Until there is some, no new changes arrive, but documents can be read."`
	// Warnings is usually absent.
	Warnings []string `json:"warnings,omitempty" doc:"Outboxes that differ from their tables, and new tables and views that wait for a migration, each with its fix."`
	// WithheldClaims is usually absent.
	WithheldClaims []string `json:"withheld_claims,omitempty" doc:"Why callers with claims from a view get 503 until a person acts, each with its fix."`
	// Preparation is usually absent.
	Preparation *Preparation `json:"preparation,omitempty" doc:"What apply with prepare has begun, and the next apply completes."`
	// Cluster is absent without a cluster.
	Cluster *ClusterStatus `json:"cluster,omitempty" doc:"The nodes of the cluster and their duties."`
}

// AlertStatus is the state of the webhook for dead letters.
type AlertStatus deadletter.AlertStatus

// SourceStatus is the state of the connection to the source, and of its slot.
type SourceStatus struct {
	Connected    bool      `json:"connected"`
	Received     string    `json:"received" doc:"The highest position received."`
	WALEnd       string    `json:"wal_end" doc:"The end of the source's log, as the source last reported it."`
	Acknowledged string    `json:"acknowledged" doc:"The position up to which the source need not keep its log."`
	LagBytes     uint64    `json:"lag_bytes" doc:"From acknowledged to wal_end."`
	Reconnects   uint64    `json:"reconnects"`
	Heard        time.Time `json:"heard,omitzero" doc:"When the source last answered."`
	HeldBy       string    `json:"held_by,omitempty" doc:"The slots of synchronized_standby_slots for which the source holds changes back."`
	// Outage is usually absent.
	Outage *Outage `json:"outage,omitempty" doc:"Why the daemon does not read the source: see source.on_gap."`
	// Slot is absent until the source has been asked.
	Slot *SlotStatus `json:"slot,omitempty" doc:"What the source keeps for the slot, and which open transaction is the reason."`
}

// SlotStatus is what the source keeps for the daemon's slot.
type SlotStatus struct {
	Restart       string      `json:"restart" doc:"The beginning of the log that the source keeps for the slot."`
	RetainedBytes uint64      `json:"retained_bytes" doc:"Size of the log that the source keeps for the slot."`
	LimitBytes    uint64      `json:"limit_bytes,omitempty" doc:"max_slot_wal_keep_size: the source invalidates a slot that retains more. Absent without a limit."`
	WALStatus     string      `json:"wal_status" doc:"As in pg_replication_slots: reserved, extended, unreserved or lost."`
	Seen          time.Time   `json:"seen" doc:"When the source was asked."`
	Holder        *SlotHolder `json:"holder,omitempty" doc:"The oldest open transaction that writes, when it is older than ten seconds: the source keeps its log from that transaction's beginning."`
	Refused       []string    `json:"refused_writes,omitempty" doc:"Tables on which the server refuses updates and deletes because they are published, each with the reason and the fix."`
}

// SlotHolder is an open transaction on the source.
type SlotHolder struct {
	PID         int     `json:"pid,omitempty" doc:"Process id of the session; absent for a prepared transaction."`
	Prepared    string  `json:"prepared,omitempty" doc:"The name of a prepared transaction."`
	XID         uint32  `json:"xid"`
	Database    string  `json:"database,omitempty"`
	User        string  `json:"user,omitempty"`
	Application string  `json:"application,omitempty"`
	State       string  `json:"state,omitempty" doc:"As in pg_stat_activity, if the daemon's role may see it."`
	Seconds     float64 `json:"seconds,omitempty" doc:"Age of the transaction, if the daemon's role may see it."`
	Text        string  `json:"text" doc:"A description of the transaction, and how to end it."`
}

// JournalStatus is what the journal holds.
type JournalStatus struct {
	Identity string       `json:"identity"`
	First    event.Offset `json:"first" doc:"The oldest offset in the journal itself; its archive may have older ones."`
	Head     event.Offset `json:"head" doc:"The newest offset."`
	LSN      string       `json:"lsn" doc:"Everything that committed before this position is in the journal."`
	Time     time.Time    `json:"time,omitzero" doc:"When the last batch was appended."`
	// Archive is nil when the journal has none.
	Archive *ArchiveStatus `json:"archive,omitempty" doc:"The state of the journal's archive, if it has one."`
}

// MirrorStatus is the position of the mirror.
type MirrorStatus struct {
	Offset event.Offset `json:"offset"`
	LSN    string       `json:"lsn"`
}

// ProjectorStatus is a projector's status with its position as Postgres prints it.
type ProjectorStatus struct {
	projectors.Status
	LSN string `json:"lsn"`
}

// SortProjectors orders the states of projectors by name.
func SortProjectors(all []ProjectorStatus) {
	slices.SortFunc(all, func(a, b ProjectorStatus) int { return strings.Compare(a.Projector, b.Projector) })
}

// KeptBacklog is what is stored of a relay or a queue that is no longer configured.
type KeptBacklog struct {
	Projector string       `json:"projector"`
	Offset    event.Offset `json:"offset" doc:"It has read the journal up to this offset."`
	Messages  int          `json:"messages" doc:"Unacknowledged messages of a queue, with its dead letters. They do not expire."`
	Expired   bool         `json:"expired" doc:"The journal and its archive no longer have all events after the offset."`
}
