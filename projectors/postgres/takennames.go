package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// CheckNames returns an error that wraps sink.ErrNameTaken if another program has a relation with the name of the
// SQL view, or a table with the name of a generation's.
func (s *Store) CheckNames(ctx context.Context) error {
	return classify(s.client.pool.transact(ctx, func(tx *pgx.Conn) error {
		present, err := s.readSQLView(ctx, tx)
		if err != nil {
			return err
		}
		if present.foreign {
			return s.errTaken(s.view)
		}
		return s.checkTableNames(ctx, tx)
	}))
}

func (s *Store) checkTableNames(ctx context.Context, from querier) error {
	foreign, err := s.numberedTables(ctx, from, "NOT "+holdsDocuments)
	if err != nil || len(foreign) == 0 {
		return err
	}
	return s.errTaken(foreign[0])
}

func (s *Store) errTaken(relation string) error {
	return sink.Fatalf(hintWrongObject,
		"%w: %s.%s exists and was not made by Lanternist", sink.ErrNameTaken, s.client.cfg.Schema, relation)
}
