package executor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// maxCompared is the number of open instances whose events are compared with a changed definition.
const maxCompared = 10_000

// pastQuery returns the events that process.Past needs, for up to $3 open instances of other definitions than $2. It
// takes instances from all states in turn. Each row also has the number of all such instances.
const pastQuery = `SELECT substr(i.stream, length($1::text) + 2), i.total, e.type, e.data, coalesce(e.causation_id, '')
	FROM (SELECT stream, count(*) OVER () AS total FROM lanternist.instances WHERE ` + ofProcess + ` AND definition <> $2
		ORDER BY row_number() OVER (PARTITION BY state, definition ORDER BY stream) LIMIT $3) i
	CROSS JOIN LATERAL (SELECT version, type, data, causation_id FROM lanternist.events
		WHERE stream = i.stream AND starts_with(type, 'process.')
		AND (type IN ('process.started', 'process.moved', 'process.stuck') OR data::jsonb ?| '{columns,failure}') OFFSET 0) e
	ORDER BY i.stream, e.version`

// CheckChange compares a definition with what the open instances of other definitions have done. Problems are steps
// that would run again, and values that do not fit their columns. Check reports missing tables.
func (x *Executor) CheckChange(ctx context.Context, p *process.Process) (problems, warnings []error, err error) {
	repeated, missed, unfit := tally[string]{}, tally[string]{}, tally[int]{}
	total, err := x.readPasts(ctx, p, func(key string, past *process.Past) {
		again, never := p.Misplaced(past)
		for _, s := range again {
			repeated.add(s.Name, key)
		}
		for _, s := range never {
			missed.add(s.Name, key)
		}
		for _, column := range p.Unfit(past) {
			unfit.add(column, key)
		}
	})
	if isMissing(err) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, fmt.Errorf("read the open instances of %s: %w", p.Name, err)
	}
	for _, s := range p.AllStates() {
		if g, found := repeated[s.Name]; found {
			problems = append(problems, p.Problemf(s.Line, "the step %q of %s would run a second time for %v, because it now follows their present step; "+
				"keep the order until they have ended, or give the step a new name if it is meant to run again", s.Name, p.Name, g))
		}
		if g, found := missed[s.Name]; found {
			warnings = append(warnings, p.Problemf(s.Line, "the step %q of %s will not run for %v, because it lies before their present step",
				s.Name, p.Name, g))
		}
	}
	for _, n := range slices.Sorted(maps.Keys(unfit)) {
		problems = append(problems, p.Problemf(0, "the column %s of %s has the type %s, which does not fit a value of %v; "+
			"keep the old type until they have ended, or give the column a new name", p.Columns[n].Name, p.Name, p.ColumnTypes[n], unfit[n]))
	}
	if total > maxCompared {
		warnings = append(warnings, p.Problemf(0, "the steps and columns of %s were compared with only %d of its %d open instances",
			p.Name, maxCompared, total))
	}
	return problems, warnings, nil
}

// readPasts calls visit for the instances of pastQuery, in the order of their keys. total includes those beyond the
// limit.
func (x *Executor) readPasts(ctx context.Context, p *process.Process, visit func(key string, past *process.Past)) (total int64, err error) {
	rows, _ := x.pool.Query(ctx, pastQuery, pgx.QueryExecModeCacheDescribe, p.Name, p.Hash(), maxCompared) // ForEachRow returns the error
	var key, current string
	var e eventstore.Event
	var past *process.Past
	_, err = pgx.ForEachRow(rows, []any{&key, &total, &e.Type, (*[]byte)(&e.Data), &e.CausationID}, func() error {
		if past != nil && key != current {
			visit(current, past)
			past = nil
		}
		if past == nil {
			current, past = key, &process.Past{}
		}
		past.Add(e)
		return nil
	})
	if err == nil && past != nil {
		visit(current, past)
	}
	return total, err
}

// tally groups instances by what was found about them.
type tally[K comparable] map[K]Group

func (t tally[K]) add(finding K, key string) {
	g := t[finding]
	if g.Count++; len(g.Keys) < 5 {
		g.Keys = append(g.Keys, key)
	}
	t[finding] = g
}

// ChangeWarnings returns the differences between two definitions that may harm instances, although no stored event
// shows it.
func (x *Executor) ChangeWarnings(ctx context.Context, was, next *process.Process) (warnings []error, err error) {
	for _, change := range next.ChangedTypes(was) {
		warnings = append(warnings, next.Problemf(0, "%s changes the column %s; an ended instance with a value that does not fit "+
			"gets an incomplete row in folds.%s. To avoid that, give the column a new name", next.Name, change, next.Name))
	}
	types := next.ChangedKeys(was)
	if len(types) == 0 {
		return warnings, nil
	}
	open, err := x.Active(ctx, next.Name)
	if open.Count > 0 {
		warnings = append(warnings, next.Problemf(0, "%s changes the key of %s; these events no longer reach %v unless the new "+
			"expression gives the same keys", next.Name, strings.Join(types, ", "), open))
	}
	return warnings, err
}

// checkSuccessor returns what keeps the instances of a definition from continuing with the next one.
func (x *Executor) checkSuccessor(ctx context.Context, was, next *process.Process) ([]error, error) {
	problems, err := x.strandedStates(ctx, next)
	if err != nil || next.Hash() == was.Hash() {
		return problems, err
	}
	more, _, err := x.CheckChange(ctx, next)
	return append(problems, more...), err
}
