package daemon

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// deployedView is the part of a state that belongs to one view, which is or was deployed.
type deployedView struct {
	name string

	// wanted is the view that all of its projectors are to follow. Readers may still see documents of an earlier one. It
	// is nil if the view was removed, or is new and waits.
	wanted     *views.View
	sinks      []string // that are to have its documents
	indexed    bool     // the mirror has the indexes of wanted
	projectors []*runner

	build
	fit
	origin

	prepared *preparedView // nil unless another definition than wanted waits for a migration or an apply
	standbys []*runner     // build it in the sinks that have no projector; the API does not know them
}

// build is the move of a view's projectors to the wanted view.
type build struct {
	// switching has the tables that wanted was compiled with, while the projectors are being moved to it. It is nil when
	// they follow it, or when a build has failed.
	switching *tableSet
	// allowMissing is set while an apply runs that changes the view, and may promote generations that lack documents.
	allowMissing bool
	// notPromoted is the result of tableVersions when the last generation was refused for missing documents; else "".
	notPromoted string
}

// fit is how a view fits its tables.
type fit struct {
	accepted  acceptance        // the zero value if nothing is stored
	checked   string            // the result of tableSet.definitions when its tables were last checked
	recompile bool              // a table has changed since
	refusal   follow.Pauses     // why the view cannot be compiled with its tables as they are; nil if it can
	unfit     map[string]string // see views.View.Unfit
}

// origin is where the definition of a view comes from, besides its file.
type origin struct {
	atStart    *views.View     // the definition that was accepted before the start; may be nil
	startNames views.Names     // of atStart
	rejected   shared.Rejected // the definition of the file, while wanted is an older one
	missing    bool            // see phaseMissing
}

// want sets the wanted view.
func (v *deployedView) want(next *views.View) {
	v.indexed = v.indexed && v.wanted != nil && v.wanted.Same(next)
	v.wanted = next
}

// wants reports whether a projector of the view is to stay.
func (v deployedView) wants(p *runner) bool { return slices.Contains(v.sinks, p.sink) }

// missingSinks returns the wanted sinks in which the view has no projector.
func (v deployedView) missingSinks() (sinks []string) {
	for _, sink := range v.sinks {
		if !slices.ContainsFunc(v.projectors, func(p *runner) bool { return p.sink == sink }) {
			sinks = append(sinks, sink)
		}
	}
	return sinks
}

// shownProjectors returns the projectors whose documents readers see until one that is added has its own.
func (v deployedView) shownProjectors() []*runner {
	return slices.DeleteFunc(slices.Clone(v.projectors), func(p *runner) bool { return !p.resumed && !hasDocuments(p) })
}

// needsProjectors reports whether projectors are missing and can be added.
func (v deployedView) needsProjectors() bool { return v.indexed && len(v.missingSinks()) > 0 }

// unwanted returns the projectors that can be removed. If the view moves to another sink, readers keep them until it
// has documents there.
func (v deployedView) unwanted() []*runner {
	if slices.ContainsFunc(v.projectors, func(p *runner) bool { return v.wants(p) && p.filling() }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.projectors), v.wants)
}

// unfinished reports whether a projector must be added or built before the view is as wanted.
func (v deployedView) unfinished() bool {
	return len(v.missingSinks()) > 0 || slices.ContainsFunc(v.projectors, func(p *runner) bool {
		return v.wants(p) && (v.needsBuild(p) || p.filling())
	})
}

// tableVersions identifies the definitions of the tables that the wanted and the served views use.
func (v deployedView) tableVersions(tables tableSet) string {
	text := tables.definitions(v.wanted)
	for _, p := range v.projectors {
		text += tables.definitions(p.view())
	}
	return text
}

// shows reports whether readers in all sinks see documents of a definition.
func (v deployedView) shows(def *views.View) bool {
	return !slices.ContainsFunc(v.projectors, func(p *runner) bool { return !p.view().Same(def) })
}

// follows reports whether all projectors that are to stay follow a definition.
func (v deployedView) follows(def *views.View) bool {
	return !slices.ContainsFunc(v.projectors, func(p *runner) bool { return v.wants(p) && !follows(p, def) })
}

// needsBuild reports whether a generation must be built before a projector follows the wanted view.
func (v deployedView) needsBuild(p *runner) bool { return !follows(p, v.wanted) || p.again.Load() }

// lacksCorrection reports whether a served definition makes wrong documents, and the right ones were refused.
func (v deployedView) lacksCorrection(served *views.View) bool {
	return v.notPromoted != "" && v.wanted != nil && v.wanted.Source() == served.Source() && !views.SameRules(v.wanted.Binding(), served.Binding())
}

// isCorrected reports whether the wanted view replaces a served one because of an upgrade, and not of a migration.
func (v deployedView) isCorrected(served *views.View, tables tableSet, registry *schemas.Registry) bool {
	return !views.SameRules(v.wanted.Binding(), served.Binding()) && !slices.ContainsFunc(served.Schemas(), func(used *row.Schema) bool {
		was, known := registry.Schema(v.accepted.seen(used.OID))
		return !known || !follow.OnlyAdds(was, tables.latest[used.OID])
	})
}
