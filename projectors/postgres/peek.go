package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// PeekCheckpoint reads the checkpoint of a generation that another process writes. Unlike Open, it writes nothing.
func (s *Store) PeekCheckpoint(ctx context.Context, number int) (cp sink.Checkpoint, ok bool, err error) {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	var text []byte
	err = s.client.pool.QueryRow(ctx, `SELECT checkpoint FROM `+s.client.table(generationsTable)+` WHERE view = $1 AND number = $2`, s.view, number).Scan(&text)
	if errors.Is(err, pgx.ErrNoRows) || err == nil && text == nil {
		return cp, false, nil
	}
	if err != nil {
		return cp, false, fmt.Errorf("read checkpoint of %s: %w", s.view, classify(err))
	}
	if err := jsonrecord.Decode(text, jsonrecord.First, &cp); err != nil {
		return cp, false, fmt.Errorf("checkpoint of generation %d of %s: %w", number, s.view, err)
	}
	return cp, true, nil
}
