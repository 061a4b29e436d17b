package processes

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
)

const (
	// earlierRecords begins the keys of earlierRecord in the control store. The name of the process follows.
	earlierRecords = "process-starts/"
	earlierFormat  = 1
	// maxEarlier keeps a record below the 1 MiB that NATS accepts by default.
	maxEarlier = 40_000
)

// earlierRecord lists the start events that the outboxes had when a process began to read them.
type earlierRecord struct {
	Format   int       `json:"format"`
	Since    time.Time `json:"since"`    // as in processRecord
	Outboxes []string  `json:"outboxes"` // the tables that were searched
	Complete bool      `json:"complete"` // otherwise there are too many, and none is listed
	Digests  []uint64  `json:"digests"`  // of the IDs, in ascending order
}

func digestOf(id string) uint64 {
	sum := sha256.Sum256([]byte(id))
	return binary.BigEndian.Uint64(sum[:])
}

// earlierStarts keeps rows that are older than a process from starting instances when a whole outbox is repeated. Such
// rows have no time, so they are listed beforehand.
type earlierStarts struct{ feed *processFeed }

// read returns the stored record, or the zero value if that is missing or outdated.
func (s earlierStarts) read(ctx context.Context) (r earlierRecord, err error) {
	_, err = jsonrecord.Read(ctx, s.feed.host.Control, earlierRecords+s.feed.process.Name, earlierFormat, &r)
	isNew := func(o outbox) bool { return !slices.Contains(r.Outboxes, o.Table) }
	if err != nil || r.Format != earlierFormat || !r.Since.Equal(s.feed.record.Since) || slices.ContainsFunc(outboxesOf(s.feed.host), isNew) {
		return earlierRecord{}, err
	}
	return r, nil
}

// omit removes the repeated start events that may be older than the process.
func (s earlierStarts) omit(ctx context.Context, events []event.Envelope) ([]event.Envelope, error) {
	isRepeatedStart := func(e event.Envelope) bool { return e.Type == s.feed.process.Start && e.IsRepeated() }
	if !slices.ContainsFunc(events, isRepeatedStart) {
		return events, nil
	}
	record, err := s.read(ctx)
	if err != nil {
		return nil, fmt.Errorf("read which start events are older than the process: %w", err)
	}
	if !record.Complete {
		s.feed.host.Logger.Warn("repeated rows of an outbox started no instances: they may be older than the process", "projector", s.feed.name())
	}
	return slices.DeleteFunc(events, func(e event.Envelope) bool {
		_, listed := slices.BinarySearch(record.Digests, digestOf(e.ID))
		return isRepeatedStart(e) && (listed || !record.Complete)
	}), nil
}

// store searches the outboxes and stores the record, unless that is current.
func (s earlierStarts) store(ctx context.Context) error {
	h, outboxes := s.feed.host, outboxesOf(s.feed.host)
	if stored, err := s.read(ctx); err != nil || stored.Format != 0 || len(outboxes) == 0 {
		return err
	}
	conn, err := cdc.Connect(ctx, capture.SourceConfig(h.Config))
	if err != nil {
		return err
	}
	defer capture.CloseQuietly(conn)
	if err := h.Guard.Admit(ctx, conn); err != nil {
		return err
	}
	record := earlierRecord{Format: earlierFormat, Since: s.feed.record.Since}
	for _, o := range outboxes {
		if err := record.add(ctx, conn, o, s.feed.process.Start); err != nil {
			return fmt.Errorf("search %s: %w", o.Table, err)
		}
	}
	if record.Complete = len(record.Digests) <= maxEarlier; !record.Complete {
		record.Digests = nil
	}
	slices.Sort(record.Digests)
	return jsonrecord.Write(ctx, h.Control, earlierRecords+s.feed.process.Name, record)
}

// add adds the rows of an outbox that have a type. concat gives an ID the text that the stream has.
func (r *earlierRecord) add(ctx context.Context, conn *pgx.Conn, o outbox, eventType string) error {
	r.Outboxes = append(r.Outboxes, o.Table)
	query := fmt.Sprintf("SELECT concat(%s) FROM %s WHERE %s::text = $1 LIMIT $2", pgx.Identifier{o.Column("id")}.Sanitize(),
		pgx.Identifier{o.table.Namespace, o.table.Name}.Sanitize(), pgx.Identifier{o.Column("type")}.Sanitize())
	rows, _ := conn.Query(ctx, query, eventType, maxEarlier+1) // ForEachRow returns the error
	var id string
	_, err := pgx.ForEachRow(rows, []any{&id}, func() error {
		r.Digests = append(r.Digests, digestOf(id))
		return nil
	})
	return err
}

// outbox is a captured outbox, with the names that it has now.
type outbox struct {
	envelopes.Outbox
	table *row.Schema
}

func outboxesOf(h *kind.Host) (all []outbox) {
	tables := h.State().CapturedTables()
	current, _ := follow.OutboxesOf(h.ConfigInForce(), h.Registry).Current(h.ConfigInForce(), tables)
	configured := append(slices.Clip(current.Events.Outbox), config.Outbox{Table: "lanternist.outbox"})
	for _, table := range tables {
		if at := slices.IndexFunc(configured, func(o config.Outbox) bool { return o.Table == table.QualifiedName() }); at >= 0 {
			all = append(all, outbox{envelopes.Outbox{Table: configured[at].Table, Columns: configured[at].Columns}, table})
		}
	}
	return all
}
