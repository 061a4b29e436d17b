package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	ledgerTick  = 100 * time.Millisecond // how often the state is checked for a promotion, or a changed consumer
	ledgerCheck = 5 * time.Second        // how often the database is asked without such a reason
)

// ledgers keeps a captured ledger for each view that a consumer names, and removes the others.
type ledgers struct {
	*kind.Host
	mu    sync.Mutex
	views map[string]*viewLedger
}

// of returns the ledger of a view. The Postgres sink must be open.
func (ls *ledgers) of(view string) *viewLedger {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.views[view] == nil {
		client := ls.Sinks.Postgres()
		ls.views[view] = &viewLedger{
			Ledger: client.Ledger(view), host: ls.Host, view: view, name: &row.Schema{Namespace: client.Schema(), Name: postgres.LedgerName(view)},
		}
	}
	return ls.views[view]
}

// wanted returns the ledgers of the configured consumers.
func (ls *ledgers) wanted() (all []*viewLedger) {
	if ls.Sinks.Postgres() == nil {
		return nil
	}
	for _, view := range ConsumedViews(cmp.Or(ls.State().ConfigInForce(), ls.Config)) {
		all = append(all, ls.of(view))
	}
	return all
}

// uncaptured returns the wanted ledgers that are not captured yet, so that requests for their rows can wait.
func (ls *ledgers) uncaptured(now kind.State) (tables []consumers.Table) {
	for _, l := range ls.wanted() {
		if l.table(now) == nil {
			tables = append(tables, consumers.Table{Schema: l.name, Problem: cmp.Or(l.problem(), "view "+l.view+" is being built or read")})
		}
	}
	return tables
}

// run works until the context ends. The comparisons of several views take turns.
func (ls *ledgers) run(ctx context.Context) {
	var swept time.Time
	known := map[string]*row.Schema{} // ledgers that may exist, by their names in the form of cdc.Config.Tables
	for ctx.Err() == nil {
		pause, wanted := ledgerTick, ls.wanted()
		if len(wanted) == 0 {
			pause *= 10
		}
		for _, l := range wanted {
			if known[captureName(l.name)] = l.name; l.advance(ctx) {
				pause = 0
			}
		}
		if time.Since(swept) >= ledgerCheck {
			if err := ls.sweep(ctx, known); err != nil && ctx.Err() == nil {
				ls.Logger.Warn("unused ledger not removed, trying again", "error", err)
			}
			swept = time.Now()
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

func captureName(table *row.Schema) string { return cdc.TableNames([]*row.Schema{table})[0] }

// sweep removes the ledgers that no consumer needs. A removed consumer needs its ledger while its backlog is kept.
func (ls *ledgers) sweep(ctx context.Context, known map[string]*row.Schema) error {
	now, captured := ls.State(), map[string]bool{}
	wanted := ls.wanted() // read after the state, so that it includes every consumer that is open there
	for _, s := range now.CapturedTables() {
		if tablename.IsLedger(s.Name) {
			known[captureName(s)], captured[captureName(s)] = s, true
		}
	}
	for name, table := range known {
		if slices.ContainsFunc(wanted, func(l *viewLedger) bool { return captureName(l.name) == name }) {
			continue
		}
		readers, err := consumers.RunsOfTable(ctx, ls.Control, table.QualifiedName())
		if err != nil {
			return err
		}
		if captured[name] && slices.ContainsFunc(readers, func(projector string) bool { return !now.ObjectStatus(projector).Current }) {
			continue
		}
		if err := ls.OwnTables.Release(ctx, name); err != nil {
			return err
		}
		if client := ls.Sinks.Postgres(); client != nil && client.Schema() == table.Namespace {
			if err := client.DropLedger(ctx, table.Name); err != nil {
				return err
			}
		}
		delete(known, name)
		ls.Logger.Info("ledger removed", "table", table.QualifiedName())
	}
	return nil
}

// advance does the next step for a ledger if one may be due, and reports whether another follows at once.
func (l *viewLedger) advance(ctx context.Context) (more bool) {
	generation := l.status().Generation
	if _, served := l.compiled(); served != l.served { // a generation can get another definition in place
		l.served, l.checked = served, time.Time{}
	}
	if generation == l.generation && time.Since(l.checked) < ledgerCheck || generation == 0 || l.host.Guard.IsAway() {
		return false
	}
	more, err := l.step(ctx)
	if l.checked = time.Now(); more {
		l.checked = time.Time{}
	}
	if errors.Is(err, sink.ErrNoGeneration) || ctx.Err() != nil {
		l.checked = time.Time{}
		return false
	}
	problem := ""
	if err != nil {
		if problem = strings.Join(strings.Fields(err.Error()), " "); problem != l.problem() {
			l.host.Logger.Warn("changes of documents are not recorded, trying again", "view", l.view, "error", err)
		}
	}
	l.generation = generation
	l.failure.Store(&problem)
	return more
}

// step captures a new ledger only when it is filled, so that the first documents do not pass through the journal.
func (l *viewLedger) step(ctx context.Context) (more bool, err error) {
	oid, err := l.Follow(ctx)
	if err != nil || oid == 0 {
		return err == nil, err
	}
	if table := l.table(l.host.State()); table != nil && table.OID == oid {
		return false, nil
	}
	if err := l.host.OwnTables.Capture(ctx, captureName(l.name)); err != nil {
		if why, sql := missingRights(ctx, l.host.Config, captureName(l.name)); why != "" { // err names only the first obstacle
			err = fmt.Errorf("%s; run as a superuser: %s", why, strings.Join(sql, " "))
		}
		return false, fmt.Errorf("capture the ledger of %s: %w", l.view, err)
	}
	return false, nil
}
