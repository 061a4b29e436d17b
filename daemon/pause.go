package daemon

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// pauser compares views with their tables, and pauses the projectors of those that no longer fit. It is safe for
// concurrent use.
type pauser struct {
	cfg    *config.Config
	stores *stores.Stores
	state  *stateStore
	mu     sync.Mutex // held while projectors are paused or resumed
}

// conflicts returns why a view is paused, and whether a person must decide. It returns nothing if the view is not
// paused.
func (ps *pauser) conflicts(v *views.View) (reasons follow.Pauses, open bool) {
	now := ps.state.get()
	return ps.conflictsWith(v, now, now.tables.catalog(true))
}

// conflictsWith is conflicts with the given tables.
func (ps *pauser) conflictsWith(v *views.View, now *state, known follow.Catalog) (reasons follow.Pauses, open bool) {
	found, problems := known.Conflicts(v)
	for _, problem := range found.Open {
		reasons = append(reasons, follow.Pause{Kind: diag.CauseOf(problem).Kind, Text: ps.shorten(problem.Error())})
	}
	for _, s := range v.Schemas() {
		reasons = append(reasons, ps.halted(v, now, s)...)
	}
	asked := len(reasons) > 0 && now.isAsked(v)
	if asked {
		reasons = follow.Pauses{{Kind: diag.Passing, Text: "a change of its tables was accepted; the view continues when they are loaded and its new generation is built"}}
	}
	open = len(reasons) > 0 && !asked || len(problems) > 0
	for _, problem := range problems {
		reasons = append(reasons, follow.Pause{Text: problem})
	}
	for _, problem := range found.Replaced {
		reason := follow.Pause{Text: ps.shorten(problem.Error())}
		if !open {
			reason = follow.Pause{Kind: diag.Passing, Text: reason.Text + "; the view continues by itself if its definition still fits"}
		}
		reasons = append(reasons, reason)
	}
	return slices.Compact(reasons), open
}

// isAsked reports whether a person asked for the view to be built with the present tables.
func (s *state) isAsked(v *views.View) bool {
	a := s.view(v.Name()).accepted
	for oid, id := range a.Next {
		if now := s.tables.latest[oid]; now == nil || now.ID != id {
			return false
		}
	}
	return len(a.Next) > 0 && a.Source == v.Source()
}

// halted returns the changes of a view's table that source.schema_change requires an acknowledgement for. used is the
// table as it was when the view was compiled.
func (ps *pauser) halted(v *views.View, now *state, used *row.Schema) (reasons follow.Pauses) {
	name, latest := used.QualifiedName(), now.tables.latest[used.OID]
	accepted, known := ps.stores.Registry.Schema(now.view(v.Name()).accepted.seen(used.OID))
	if !ps.cfg.Source.Halts(name) || !known || latest == nil && !now.tables.isTaken(name) {
		return nil
	}
	changes := []string{"table dropped and made again"}
	if latest != nil {
		changes = schemas.Diff(accepted, latest)
	}
	for _, change := range changes {
		reasons = append(reasons, follow.Pause{Kind: diag.NeedsAck, Text: fmt.Sprintf("%s: %s; `lanternist schemas ack %s` goes on", name, change, name)})
	}
	return reasons
}

// refusalOf returns why a view cannot be compiled with its tables as they are, or nil.
func (s *state) refusalOf(v *views.View) follow.Pauses {
	if s.tables.areUnchanged(v) && (!s.tables.follows || len(v.Stale(s.tables.latest)) == 0) {
		return nil // a change was taken back
	}
	return s.view(v.Name()).refusal
}

// shorten removes the folder of the configuration from a message.
func (ps *pauser) shorten(text string) string {
	if ps.cfg.Dir == "" {
		return text
	}
	return strings.ReplaceAll(text, strings.TrimSuffix(ps.cfg.Dir, "/")+"/", "")
}

// update pauses the projectors whose views cannot continue, and resumes the others. Without arguments it checks
// all projectors.
func (ps *pauser) update(only ...*runner) {
	ps.mu.Lock() // otherwise the result for an older state could replace that for a newer one
	defer ps.mu.Unlock()
	if len(only) == 0 {
		only = ps.state.get().projectors()
	}
	for _, r := range only {
		ps.updateOne(r)
	}
}

// updateOne pauses a projector if its view cannot continue. Otherwise it resumes it.
func (ps *pauser) updateOne(r *runner) {
	v, now := r.view(), ps.state.get()
	deployed := now.view(v.Name())
	r.PauseBranches(now.tables.catalog(true).Held(v, now.tables.names, deployed.unfit))
	var warnings []string
	if now.tables.follows {
		for _, d := range v.Differences(now.tables.latest) {
			warnings = append(warnings, ps.shorten(d.Error()))
		}
	}
	r.differences.Store(&warnings)
	if reasons, hint := ps.pauseOf(v, now); len(reasons) > 0 {
		r.Pause(reasons, hint)
	} else {
		r.Resume()
	}
}

// comparedRunner is the projector of a verify.Sink. Package httpapi looks for its method.
type comparedRunner struct {
	*projectors.Runner
	pauses *pauser
}

// ResumesByItself reports whether the projector's pause, if it has one, ends without a person.
func (p comparedRunner) ResumesByItself() bool {
	reasons, _ := p.pauses.reasonsOf(p.Definition().View, p.pauses.state.get())
	return reasons.AllAre(diag.Passing)
}

// pauseOf returns why a view is paused, and what a person can do. It returns no reasons if the view continues.
func (ps *pauser) pauseOf(v *views.View, now *state) (texts []string, hint string) {
	reasons, hint := ps.reasonsOf(v, now)
	return reasons.Texts(), hint
}

// reasonsOf is pauseOf with the kinds of the reasons.
func (ps *pauser) reasonsOf(v *views.View, now *state) (reasons follow.Pauses, hint string) {
	reasons, open := ps.conflicts(v)
	if now.view(v.Name()).lacksCorrection(v) && config.HealingOf(ps.cfg).Follows {
		return follow.Pauses{{Kind: diag.NeedsApply, Text: "its values are now read or compared by other rules, and the corrected generation was not promoted; " +
			"correct the rows and run `lanternist apply`, or add --allow-missing"}}, ""
	}
	if why := now.refusalOf(v); why != nil && !open {
		reasons, open = why, true
	} else if why != nil && now.view(v.Name()).checked == now.tables.definitions(v) {
		reasons = follow.StillBlocking(reasons, why)
	}
	hint = follow.PauseHint(reasons, open && !now.tables.catalog(true).OnlyTablesBlock(v), now.refusalOf(v) != nil)
	return slices.Concat(reasons, ps.rewritePause(v, now)), hint
}

// describe adds the paused projectors that use a table, and what its acknowledgement does for them.
func (ps *pauser) describe(t *wire.TableSchema) {
	now, helps, suffices := ps.state.get(), false, true
	alone := follow.Catalog{Follows: now.tables.follows, Known: map[uint32]*row.Schema{t.OID: now.tables.latest[t.OID]}}
	for _, r := range now.projectors() {
		if len(r.Paused()) == 0 {
			continue
		}
		v := r.view()
		at := slices.IndexFunc(v.Schemas(), func(used *row.Schema) bool { return used.OID == t.OID })
		if at < 0 {
			continue
		}
		found, _ := alone.Conflicts(v)
		t.Paused = append(t.Paused, r.Name())
		t.CausesPause = t.CausesPause || t.Problem != "" || len(found.All())+len(ps.halted(v, now, v.Schemas()[at])) > 0
		reasons, hint := ps.reasonsOf(v, now)
		helps = helps || hint != "" && now.refusalOf(v) == nil || slices.ContainsFunc(reasons, func(p follow.Pause) bool { return p.Kind == diag.NeedsAck })
		suffices = suffices && reasons.AllAre(diag.NeedsAck)
	}
	if helps && suffices {
		t.Ack = "suffices"
	} else if helps {
		t.Ack = "helps"
	}
}

// onDefinition is called with each new definition before a row of it is stored. Views that do not fit it are then
// paused in time.
func (ps *pauser) onDefinition(s *row.Schema) {
	captured := false
	ps.state.update(func(next *state) {
		if _, captured = next.tables.latest[s.OID]; captured {
			next.tables = next.tables.withNew(s)
		}
	})
	if captured {
		ps.update()
	}
}

// onGone is called by Tables.Watch with tables that no longer exist, before others with their names are captured.
func (ps *pauser) onGone(tables []ingest.TableState) {
	ps.state.update(func(next *state) {
		for _, t := range tables {
			next.tables = next.tables.withGone(t.OID)
		}
	})
	ps.update()
}

// needsCompiling reports whether a view is to be compiled with the present tables. During a switch, only a change since
// its beginning counts.
func (ps *pauser) needsCompiling(v deployedView, now *state) bool {
	if v.switching != nil {
		return v.switching.definitions(v.wanted) != now.tables.definitions(v.wanted) && ps.tablesChanged(v.wanted, now)
	}
	if v.notPromoted != "" && v.wanted != nil && v.notPromoted == v.tableVersions(now.tables) {
		return false // another build would be refused, too
	}
	return slices.ContainsFunc(v.projectors, func(p *runner) bool {
		// After a crash between a promotion and its acceptance, only the configured view still has the old tables.
		served, configured := p.view(), p.Configured().View
		return ps.tablesChanged(served, now) || configured.Source() == served.Source() && ps.tablesChanged(configured, now)
	})
}

// tablesChanged reports whether a table of a view has changed since the view was compiled or checked. It is false for a
// view that waits for `lanternist schemas ack` or `lanternist apply`.
func (ps *pauser) tablesChanged(v *views.View, now *state) bool {
	reasons, open := ps.conflictsWith(v, now, now.tables.catalog(false)) // a table that is not captured yet cannot be built from
	deployed := now.view(v.Name())
	unchecked := !now.tables.areUnchanged(v) && !strings.HasPrefix(deployed.checked, now.tables.usedDefinitions(v))
	if now.tables.follows {
		waits := len(reasons) > 0 || deployed.refusal != nil || now.tables.catalog(false).TenantsMayChange(v, now.tables.names, deployed.unfit)
		return !open && (unchecked || deployed.switching != nil || waits && deployed.checked != now.tables.definitions(v))
	}
	return !open && (len(reasons) > 0 || unchecked)
}

// explainConflicts returns why a view cannot be compiled, with the fix if it is known.
func (ps *pauser) explainConflicts(v *views.View, err error) error {
	if reasons, open := ps.conflicts(v); open {
		return errors.New(strings.Join(follow.StillBlocking(reasons, follow.Refusal(err, ps.shorten)).Texts(), "\n"))
	}
	return err
}
