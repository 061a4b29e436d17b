package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// conflicts returns why a view is paused, and whether a person must decide. It returns nothing if the view is not
// paused.
func (d *Deployment) conflicts(v *views.View) (reasons []string, open bool) {
	now := d.state.get()
	known := maps.Clone(now.tables.successors)
	if known == nil {
		known = map[uint32]*row.Schema{}
	}
	maps.Copy(known, now.tables.latest)
	return d.conflictsWith(v, now, known)
}

// conflictsWith is conflicts with the given tables, by OID.
func (d *Deployment) conflictsWith(v *views.View, now *state, known map[uint32]*row.Schema) (reasons []string, open bool) {
	found := v.Conflicts(known)
	for _, problem := range found.Open {
		reasons = append(reasons, d.shorten(problem.Error()))
	}
	for _, s := range v.Schemas() {
		reasons = append(reasons, d.halted(v, now, s)...)
	}
	asked := len(reasons) > 0 && now.isAsked(v)
	if asked {
		reasons = []string{"tables have changed; the view is being built from what is there now, as a person has asked for"}
	}
	open = len(reasons) > 0 && !asked
	for _, s := range v.Schemas() {
		if problem := now.tables.problems[s.QualifiedName()]; problem != "" {
			reasons, open = append(reasons, problem), true
		}
	}
	for _, problem := range found.Replaced {
		text := d.shorten(problem.Error())
		if !open {
			text += "; the view is being built from what is there now"
		}
		reasons = append(reasons, text)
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
func (d *Deployment) halted(v *views.View, now *state, used *row.Schema) (reasons []string) {
	name, latest := used.QualifiedName(), now.tables.latest[used.OID]
	accepted, known := d.Registry.Schema(now.view(v.Name()).accepted.seen(used.OID))
	if !d.pausesOnEveryChange(name) || !known || latest == nil && !now.tables.isTaken(name) {
		return nil
	}
	changes := []string{"table dropped and made again"}
	if latest != nil {
		changes = schemas.Diff(accepted, latest)
	}
	for _, change := range changes {
		reasons = append(reasons, fmt.Sprintf("%s: %s; `lanternist schemas ack %s` goes on", name, change, name))
	}
	return reasons
}

// pausesOnEveryChange reports whether every change of a table pauses its views.
func (d *Deployment) pausesOnEveryChange(table string) bool {
	return (d.cfg.Source.SchemaChange == "halt") != slices.Contains(d.cfg.Source.SchemaChangeExcept, table)
}

// refusalOf returns why a view cannot be compiled with its tables as they are, or "".
func (s *state) refusalOf(v *views.View) string {
	if s.tables.areUnchanged(v) {
		return "" // a change was taken back
	}
	return s.view(v.Name()).refusal
}

// shorten removes the folder of the configuration from a message.
func (d *Deployment) shorten(text string) string {
	if d.cfg.Dir == "" {
		return text
	}
	return strings.ReplaceAll(text, strings.TrimSuffix(d.cfg.Dir, "/")+"/", "")
}

// updatePauses pauses the projectors whose views cannot continue, and resumes the others. Without arguments it checks
// all projectors.
func (d *Deployment) updatePauses(only ...*runner) {
	d.pausing.Lock() // otherwise the result for an older state could replace that for a newer one
	defer d.pausing.Unlock()
	if len(only) == 0 {
		only = d.state.get().projectors()
	}
	for _, r := range only {
		d.updatePause(r)
	}
}

// updatePause pauses a projector if its view cannot continue. Otherwise it resumes it.
func (d *Deployment) updatePause(r *runner) {
	v := r.view()
	reasons, open := d.conflicts(v)
	if why := d.state.get().refusalOf(v); why != "" && !open {
		reasons, open = strings.Split(why, "\n"), true
	}
	if len(reasons) > 0 {
		r.Pause(reasons, pauseHint(reasons, open))
	} else {
		r.Resume()
	}
}

// pauseHint returns what a person can do about a pause. It returns "" if nothing is needed, or if the reasons name a
// command.
func pauseHint(reasons []string, open bool) string {
	if !open || !slices.ContainsFunc(reasons, func(reason string) bool { return !strings.Contains(reason, "`lanternist ") }) {
		return ""
	}
	return "correct the view's file and run `lanternist apply`, or, when the view can go on as it is, `lanternist schemas ack TABLE`"
}
