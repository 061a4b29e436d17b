package executor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
)

// Releases took a number as it was written for the key of an instance, so 7.0 may have the stream "p-7.0" and not "p-7".
// This file finds such instances.

// knownStreams has the streams that have events, or early events that wait for their start.
const knownStreams = `(SELECT stream FROM lanternist.streams UNION ALL SELECT stream FROM lanternist.pending) s`

// routed is an input with the key of its instance.
type routed struct {
	key    string
	number string // the key as it is written, if it is a number
	input  process.Input
}

// respell gives each input whose key is a number the key under which its instance is stored.
func (d *Decider) respell(ctx context.Context, inputs []routed) error {
	var numbers []*routed
	for n := range inputs {
		if inputs[n].number != "" {
			numbers = append(numbers, &inputs[n])
		}
	}
	if len(numbers) == 0 {
		return nil
	}
	if d.hasSpellings == nil { // numbers no longer make such streams, so one search is enough
		var found bool
		err := d.x.pool.QueryRow(ctx, `SELECT EXISTS (SELECT FROM `+knownStreams+` WHERE `+ofProcess+`
			AND substr(stream, length($1::text) + 2) ~ '^(-0|-?[0-9]+(\.[0-9]*0|[.0-9]*[eE][-+]?[0-9]+))$')`, d.process.Name).Scan(&found)
		if err != nil {
			return fmt.Errorf("find instances whose key is a number: %w", err)
		}
		d.hasSpellings = &found
	}
	if !*d.hasSpellings {
		return nil
	}
	return d.x.useStoredKeys(ctx, d.process.Stream(""), numbers)
}

// useStoredKeys replaces each key by that of a stored instance with an equal number. It prefers the number as it is
// written, and then the shortest key. prefix is what the streams have before the key.
func (x *Executor) useStoredKeys(ctx context.Context, prefix string, numbers []*routed) error {
	keys, written := make([]string, len(numbers)), make([]string, len(numbers))
	for n, r := range numbers {
		keys[n], written[n] = r.key, r.number
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	rows, _ := x.pool.Query(ctx, `SELECT coalesce(substr(coalesce(
			(SELECT stream FROM `+knownStreams+` WHERE stream = $1 || n.written LIMIT 1),
			(SELECT stream FROM `+knownStreams+` WHERE stream = $1 || n.key LIMIT 1),
			(SELECT stream FROM `+knownStreams+` WHERE stream >= f.start || '0' AND stream < f.start || '1' AND rtrim(stream, '0') = f.start
				ORDER BY stream LIMIT 1)), length($1) + 1), n.key)
		FROM unnest($2::text[], $3::text[]) WITH ORDINALITY n(key, written, place),
			LATERAL (SELECT $1::text || n.key || CASE WHEN strpos(n.key, '.') = 0 THEN '.' ELSE '' END) f(start)
		ORDER BY n.place`, prefix, keys, written) // CollectRows returns the error
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return fmt.Errorf("find instances whose key is a number: %w", err)
	}
	for n, r := range numbers {
		r.key = keys[n]
	}
	return nil
}

// StoredKey returns the key of the instance that an operator means. A number that names no instance as it is written stands
// for an equal one.
func (x *Executor) StoredKey(ctx context.Context, name, key string) (string, error) {
	p := x.Process(name)
	short, isNumber := process.NumberKey(key)
	if p == nil || len(p.Keys) == 0 || !isNumber { // the keys of a process in Go are texts
		return key, nil
	}
	r := &routed{key: short, number: key}
	err := x.useStoredKeys(ctx, p.Stream(""), []*routed{r})
	return r.key, err
}
