package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// A call that must not be repeated, but may still be running, becomes a timer with the same name. The content of a timer
// replaces the members of its event, so this one appends process.refused when no attempt is open any more. A result that
// arrives earlier has the same event ID, and deletes the timer.
const (
	// isLeased is true for a call whose last attempt has not been rescheduled.
	isLeased = "attempt > coalesce((content ->> 'ended')::int, 0)"
	// openUntil is when the last attempt without a response counts as ended, or null.
	openUntil = "(content ->> 'open_until')::timestamptz"
	// becomeTimer has the assignments that both queries share. The event follows.
	becomeTimer = `kind = 'timer', target = split_part(stream, '-', 1), blocked = false,
		content = jsonb_build_object('service', coalesce(content ->> 'service', target), 'step', content -> 'step', 'key', content -> 'key',
			'correlation_id', content -> 'correlation_id', 'metadata', content -> 'metadata', 'open_until', content -> 'open_until') || `

	// withdrawQuery completes the event with what only the row knows. An SQL step cannot commit once its row is gone.
	withdrawQuery = `UPDATE lanternist.pending SET due = greatest(now(), ` + openUntil + `, CASE WHEN ` + isLeased + ` THEN due END),
		` + becomeTimer + `jsonb_set($3::text::jsonb, '{data}', ($3::text::jsonb -> 'data') || jsonb_build_object(
			'step', content -> 'step', 'attempt', attempt, 'unknown', content ? 'http' AND (attempt > 0 OR content ->> 'key' <> name)))
		WHERE stream = $1 AND name = $2 AND kind = 'call'`
	// unblockQuery is for results that lanternist.fire has postponed because of another call, which is withdrawn now.
	unblockQuery = "UPDATE lanternist.pending SET due = now(), blocked = false WHERE stream = $1 AND blocked AND content ? 'service'"
	holdQuery    = `UPDATE lanternist.pending SET due = greatest(now(), ` + openUntil + `, CASE WHEN $5 THEN due END), error = $6,
		` + becomeTimer + `$3::text::jsonb WHERE stream = $1 AND name = $2 AND attempt = $4`
)

// advanceAndWithdraw stores changes and withdraws their calls in one transaction, so that no attempt is leased after
// the decision.
func (x *Executor) advanceAndWithdraw(ctx context.Context, query string, changes []*change) (skipped []string, err error) {
	text, err := encode(changes...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	err = pgx.BeginFunc(ctx, x.pool, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, query, text) // CollectRows returns the error
		if skipped, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
			return err
		}
		var batch pgx.Batch
		batch.Queue(useIndexes)
		for _, c := range changes {
			if c.Withdraw == nil || slices.Contains(skipped, c.Stream) {
				continue
			}
			batch.Queue(unblockQuery, c.Stream)
			for _, id := range c.Withdraw {
				e, err := asText((&process.Result{Call: id, Reason: "withdrawn"}).Event(false))
				if err != nil {
					return err
				}
				batch.Queue(withdrawQuery, c.Stream, id, e)
			}
		}
		return tx.SendBatch(ctx, &batch).Close()
	})
	x.clock.wake.raise()
	return skipped, err
}

// hold stores the failure of a call so that it takes effect when no attempt is open any more.
func (x *Executor) hold(ctx context.Context, c *call, o outcome) error {
	e, err := asText(c.result(o))
	if err != nil {
		return err
	}
	if _, err := x.pool.Exec(ctx, holdQuery, c.stream, c.id, e, c.attempt, o.open, o.reason); err != nil {
		return fmt.Errorf("hold the result: %w", err)
	}
	x.clock.wake.raise()
	return nil
}

// asText returns the JSON of an event, unless making it has failed.
func asText(e eventstore.Event, err error) (string, error) {
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(e)
	return string(text), err
}
