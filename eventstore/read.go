package eventstore

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// Direction is the order in which a stream is read.
type Direction int

// Directions.
const (
	Forwards  Direction = iota
	Backwards           // the newest event first
)

const columns = `SELECT stream, version, position, event_id, type, type_version, data, metadata, coalesce(correlation_id, ''), coalesce(causation_id, ''),
	recorded_at FROM lanternist.events `

// ReadStream reads at most limit events of a stream, beginning with the version from. 0 means the beginning of the
// stream, or backwards its end. A stream that does not exist has no events.
func (s *Store) ReadStream(ctx context.Context, stream string, from int64, direction Direction, limit int) ([]Recorded, error) {
	if direction == Backwards {
		return s.read(ctx, "stream "+stream, "WHERE stream = $1 AND ($2 = 0 OR version <= $2) ORDER BY version DESC LIMIT $3", stream, from, limit)
	}
	return s.read(ctx, "stream "+stream, "WHERE stream = $1 AND version >= $2 ORDER BY version LIMIT $3", stream, from, limit)
}

// Place is an event's place in its stream.
type Place struct {
	Stream  string
	Version int64
}

// ReadCategory reads at most limit events that come after a place, of the streams of a category: "order" for order-42.
// They are ordered by stream, then by version. The zero Place is before all. To follow events, read the journal.
func (s *Store) ReadCategory(ctx context.Context, category string, after Place, limit int) ([]Recorded, error) {
	// Texts are compared by bytes: '.' is the one behind '-'.
	return s.read(ctx, "category "+category, `WHERE stream >= $1 AND stream < $1 || '.' AND (stream = $1 OR stream >= $1 || '-') AND (stream, version) > ($2, $3)
		ORDER BY stream, version LIMIT $4`, category, after.Stream, after.Version, limit)
}

// ReadType reads at most limit events of a type that were recorded at a time or later, in the order of their times. For
// the next page, pass the RecordedAt and the Position of the last event; the first page has Position 0. An event whose
// transaction is still open may later come before others that were read. To follow events, read the journal.
func (s *Store) ReadType(ctx context.Context, eventType string, since time.Time, after int64, limit int) ([]Recorded, error) {
	return s.read(ctx, "type "+eventType, `WHERE type = $1 AND (recorded_at, position) > ($2, $3) ORDER BY recorded_at, position LIMIT $4`,
		eventType, since, after, limit)
}

func (s *Store) read(ctx context.Context, what, where string, args ...any) ([]Recorded, error) {
	rows, _ := s.pool.Query(ctx, columns+where, args...) // CollectRows returns the error
	events, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (e Recorded, err error) {
		err = row.Scan(&e.Stream, &e.Version, &e.Position, &e.ID, &e.Type, &e.TypeVersion, &e.Data, &e.Metadata, &e.CorrelationID, &e.CausationID, &e.RecordedAt)
		return e, err
	})
	if err != nil {
		return nil, fmt.Errorf("read events of %s: %w", what, translate(err))
	}
	return events, nil
}
