package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

var _ sink.PrefixLister = (*generation)(nil)

// Fits implements sink.Store.
func (s *Store) Fits(earlier sink.Store) bool {
	other, ok := earlier.(*Store)
	if !ok {
		return false
	}
	own := s.layout.withIndexes(other.section.Indexes)
	own.HasLong, own.Labels = other.layout.HasLong, other.layout.Labels
	return reflect.DeepEqual(own, other.layout)
}

// Relabel implements sink.Store.
func (s *Store) Relabel(ctx context.Context, _ sink.Store, info sink.Info) error {
	defer s.live.Store(nil)
	info.Live = false // a column has that
	text, err := json.Marshal(info)
	if err != nil {
		return fmt.Errorf("encode generation %d of %s: %w", info.Number, s.view, err)
	}
	err = s.exclusively(ctx, dropWait, []string{generationsTable}, func(tx *pgx.Conn) error {
		done, err := tx.Exec(ctx, `UPDATE `+s.client.table(generationsTable)+` SET info = $1 WHERE view = $2 AND number = $3`,
			string(text), s.view, info.Number)
		if isMissing(err) || err == nil && done.RowsAffected() == 0 {
			return sink.ErrLost
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("relabel generation %d of %s: %w", info.Number, s.view, err)
	}
	return nil
}
