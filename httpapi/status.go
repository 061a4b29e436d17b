package httpapi

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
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
	// Sinks is empty without Parts.Sinks.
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

type statusOutput struct {
	Body Status
}

type viewsOutput struct {
	Body viewsBody
}

type viewsBody struct {
	Views []viewEntry `json:"views"`
}

type viewEntry struct {
	Name       string        `json:"name"`
	Hash       string        `json:"hash" doc:"Changes with the definition."`
	Root       string        `json:"root" doc:"The table that the view names with from. For a union, that of its first branch. Empty for a caller with claims."`
	Branches   []string      `json:"branches,omitempty" doc:"The branches of a union, or the schemas of the tenants. Each id begins with one of them."`
	Sinks      []string      `json:"sinks"`
	Lookups    [][]string    `json:"lookups,omitempty" doc:"The fields of each lookup."`
	Fields     []fieldEntry  `json:"fields"`
	Definition string        `json:"definition,omitempty" doc:"As YAML, without comments."`
	YAML       string        `json:"yaml,omitempty" doc:"The same definition for people: a null is left out, as in id:."`
	Personal   []string      `json:"personal,omitempty" doc:"The paths of the fields that may show personal data."`
	Searchable bool          `json:"searchable,omitempty" doc:"The view answers searches."`
	Text       bool          `json:"text,omitempty" doc:"The view has a text section, so searches take text."`
	Meaning    bool          `json:"meaning,omitempty" doc:"The view has an embedding section, so searches take meaning."`
	AsOf       *FrozenStatus `json:"as_of,omitempty" doc:"Details of the moment, if the view is as of a moment."`
}

type fieldEntry struct {
	Path    string `json:"path"`
	Type    string `json:"type" doc:"The Postgres type, or object."`
	Keyword bool   `json:"keyword,omitempty" doc:"The field is a keyword, an enum or a boolean, which suits facets."`
	Many    bool   `json:"many,omitempty" doc:"The field is a list."`
}

func (s *Server) registerStatus(api huma.API) {
	huma.Register(api, get("get-status", "/v1/status", "operation", "Read the state of all components"), func(ctx context.Context, _ *struct{}) (*statusOutput, error) {
		return &statusOutput{Body: s.clusterStatus(ctx)}, nil
	})
}

func (s *Server) registerViews(api huma.API) {
	op := get("list-views", "/v1/views", "views", "List the views")
	op.Middlewares = append(op.Middlewares, keepPrivate)
	huma.Register(api, op, s.listViews)
}

func entryOf(v *View) viewEntry {
	e := viewEntry{Name: v.name(), Hash: v.Definition.Hash(), Root: v.Definition.Root().QualifiedName(), Fields: []fieldEntry{}}
	e.Definition, e.Searchable = v.Definition.Source(), v.Search != nil
	e.Text, e.Meaning = v.Definition.Text() != nil, v.Definition.Embedding() != nil
	e.Branches = v.Definition.Branches()
	e.YAML = yamlfile.Readable(e.Definition)
	e.Sinks = slices.Sorted(maps.Keys(v.projectors()))
	if v.Cache != nil {
		for _, l := range v.Definition.Cache().Lookups {
			e.Lookups = append(e.Lookups, l.Fields)
		}
	}
	if f := v.frozen(); f != nil {
		status := frozenStatus(&f.view.Record)
		e.AsOf = &status
	}
	e.Fields = appendFields(e.Fields, v.Definition.Fields())
	return e
}

func appendFields(dst []fieldEntry, fields []views.Field) []fieldEntry {
	for _, f := range fields {
		entry := fieldEntry{Path: f.Path, Type: f.Type.Name, Many: f.Many}
		if len(f.Children) > 0 {
			entry.Type = "object"
		} else {
			entry.Keyword = f.As == "keyword" || f.Type.Class == row.Enum || f.Type.Class == row.Bool
		}
		dst = appendFields(append(dst, entry), f.Children)
	}
	return dst
}

// Status returns the state of all components. It does no I/O, except that dead letters may have to be counted again.
func (s *Server) Status() Status {
	stats, head := s.source.Stats(), s.journal.Head()
	progress, _ := s.mirror.Progress()
	status := Status{
		Version: s.cfg.Version, Epoch: s.cfg.Epoch, Deployment: s.cfg.Deployment, Started: s.started.UTC(), Waiting: len(s.wait.places),
		Source: SourceStatus{
			Connected: stats.Connected, Received: stats.Received.String(), WALEnd: stats.WALEnd.String(),
			Acknowledged: stats.Acknowledged.String(), LagBytes: stats.LagBytes, Reconnects: stats.Reconnects, Heard: stats.Keepalive.Time,
			HeldBy: stats.HeldBy, Slot: s.slot(),
		},
		Journal: JournalStatus{
			Identity: s.journal.Identity(), First: event.NewOffset(s.journal.Retained(), 0), Head: head.Offset,
			LSN: head.EndLSN.String(), Time: head.Time,
		},
		Mirror: MirrorStatus{Offset: progress.Offset, LSN: progress.LSN.String()},
		Frozen: s.views.frozen(), Checkpoints: s.checkpoints(), Disks: s.disks(),
	}
	if s.archiver != nil {
		archived := ArchiveStatusOf(s.archiver.Status())
		status.Journal.Archive = &archived
	}
	if s.load != nil {
		status.Load = s.load()
	}
	if s.outages != nil {
		status.Source.Outage = s.outages.Outage()
	}
	if s.recoveries != nil {
		status.Recoveries = s.recoveries()
	}
	if s.withheld != nil {
		status.WithheldClaims = s.withheld()
	}
	if s.preparation != nil {
		status.Preparation = s.preparation()
	}
	if s.warnings != nil {
		status.Warnings = s.warnings()
	}
	status.Sinks = []projectors.SinkStatus{}
	if s.sinks != nil {
		status.Sinks = s.sinks()
	}
	status.Jobs = s.Jobs()
	if r := s.watch.reading(kindLoad, loadSubject); status.Load.Loading {
		status.Load.Percent, status.Load.Rate, status.Load.Left = r.Percent, r.Rate, r.Left
	}
	status.Projectors = s.views.statuses()
	shareSinkErrors(&status)
	status.NotReady = s.notReady(status.Projectors)
	status.Ready = len(status.NotReady) == 0
	status.DeadLetters, status.InactiveDeadLetters = s.deadLetters()
	if kept := s.objects().Kept; kept != nil {
		status.Kept = kept()
	}
	if s.alert != nil {
		told := AlertStatus(s.alert.Status())
		status.Alert = &told
	}
	return status
}

// SourceLag returns for how many seconds the journal may have missed changes, because the source is not connected or
// holds them back. Otherwise it returns 0.
func (s *Server) SourceLag() float64 {
	stats := s.source.Stats()
	if stats.Connected && stats.HeldBy == "" {
		return 0
	}
	since := stats.CurrentAt()
	if since.IsZero() {
		since = s.started
	}
	return max(0, time.Since(since).Seconds())
}

// shareSinkErrors replaces the error of each projector that waits for its sink's circuit with a reference to the
// circuit. The original error comes from the projector that opened the circuit, and names that projector's view.
func shareSinkErrors(status *Status) {
	for _, sink := range status.Sinks {
		if sink.Circuit.Error == "" {
			continue
		}
		for i := range status.Projectors {
			if p := &status.Projectors[i]; p.Sink == sink.Sink && p.Error == sink.Circuit.Error {
				p.Error = "waits for its sink, which does not take writes: see the circuit of " + sink.Sink
			}
		}
	}
}

// deadLettersTimeout bounds the search for the oldest dead letters.
const deadLettersTimeout = 5 * time.Second

func (s *Server) deadLetters() (current, inactive []deadletter.Depth) {
	ctx, cancel := context.WithTimeout(context.Background(), deadLettersTimeout)
	defer cancel()
	depths, err := s.letters.Depths(ctx)
	if err != nil {
		s.log.Error("dead letters not counted", "error", err)
	}
	current = []deadletter.Depth{}
	for _, d := range depths {
		if d.Inactive() {
			inactive = append(inactive, d)
		} else {
			current = append(current, d)
		}
	}
	return current, inactive
}
