package reads

import (
	"context"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// switchingProjector is a Projector whose live generation may have any definition. A *projectors.Runner is one.
type switchingProjector interface {
	Reachable() ([]projectors.Reachable, bool)
}

// remoteProjector is a Checkpointed projector that provides the checks that restricted reads need.
type remoteProjector interface {
	// Reported returns the last report of the view's holder about this generation, or the zero value.
	Reported() Position
	// StillLive returns an error unless the sink's live generation has the definition of this one.
	StillLive(ctx context.Context) error
}

// The reasons that a restricted caller is given. They name no field, because that may be hidden.
const (
	reasonMisfit  = "its documents were built by another definition than its access rules were written for"
	reasonStale   = "its documents are not known to be newer than access.max_staleness, so permissions in them may be outdated"
	reasonBehind  = "its documents are older than the last update of claims"
	reasonUnknown = "it is not known yet which of its generations is live"
	reasonTenant  = "the schema of a tenant was dropped or renamed, and the view has not been rebuilt"
)

// unavailable returns a 503 whose reason every caller may see.
func (r *viewReader) unavailable(reason string) *route.Problem {
	p := route.NewProblem(route.CodeViewWithheld, "view %s cannot be read now: %s", r.name(), reason).RetryAfter(time.Second)
	if reason == reasonUnknown {
		return p.PassesWithin(reopenPatience)
	}
	return p
}

// readGuarded runs a read of a projector's sink. For a restricted caller it returns a Problem unless the rule can be applied
// to these documents. It checks again after the read, because another generation may have become live.
func readGuarded[T any](ctx context.Context, r *viewReader, p Projector, read func() (T, error)) (none T, _ error) {
	if !r.restricted() {
		return read()
	}
	if err := r.checkSink(ctx, p); err != nil {
		return none, err
	}
	result, err := read()
	if remote := traitsOf(p).remote; remote != nil {
		if err := remote.StillLive(ctx); err != nil {
			return none, err
		}
	}
	if err := r.checkGenerations(p); err != nil {
		return none, err
	}
	return result, err
}

// checkSink returns a Problem if the documents of a projector are too old for the caller's rule, or do not fit it.
func (r *viewReader) checkSink(ctx context.Context, p Projector) error {
	if r.restricted() { // first, because the other checks need a projector that has opened its sink
		if err := r.checkGenerations(p); err != nil {
			return err
		}
	}
	if IsUnreadable(p) {
		return upgradeProblem(p)
	}
	if err := r.checkAge(ctx, p); err != nil {
		return err
	}
	return r.reachClaims(ctx, p)
}

func (r *viewReader) checkGenerations(p Projector) error {
	switching := traitsOf(p).switching
	if switching == nil {
		return nil
	}
	all, known := switching.Reachable()
	if !known {
		return r.unavailable(reasonUnknown)
	}
	for _, g := range all {
		if err := r.checkDefinition(g.Declared); err != nil {
			return err
		}
	}
	return nil
}

// checkDefinition returns a Problem unless the grant can be applied to the documents of a definition, which may be nil.
func (r *viewReader) checkDefinition(served *views.Definition) error {
	why := "the definition of the generation is not known"
	if served != nil {
		why = r.policy.Misfit(r.grant, served, func() *rules.Grant {
			// The current policy also knows a definition that was applied during this request.
			earlier, _ := r.views.cfg.PolicyOf(r.name()).Earlier(served).Grant(r.view.Definition, r.claims)
			return earlier
		})
	}
	if why == "" {
		return nil
	}
	r.views.warn("restricted reads refused until a generation of the view's present definition is live", r.name(), why)
	return r.unavailable(reasonMisfit).RetryAfter(5 * time.Second)
}

// staleAfter returns how old the documents of the caller may be. 0 sets no bound.
func (r *viewReader) staleAfter() time.Duration {
	if !r.restricted() || len(r.grant.Conditions()) == 0 {
		return 0
	}
	return maxStaleness(r.views.cfg)
}

// checkAge returns a Problem if the documents of a projector are too old for the caller.
func (r *viewReader) checkAge(ctx context.Context, p Projector) error {
	remote := traitsOf(p).remote
	if remote == nil {
		return r.checkPosition(ctx, p, func() pglogrepl.LSN {
			progress, _ := p.Watermark()
			return progress.LSN
		})
	}
	if bound := r.staleAfter(); bound != 0 && time.Since(remote.Reported().Current) > bound {
		return r.unavailable(reasonStale)
	}
	return nil
}

// checkMirror is checkAge for documents that are composed from the mirror.
func (r *viewReader) checkMirror(ctx context.Context) error {
	return r.checkPosition(ctx, r.projector(), r.views.mirroredLSN)
}

func (r *viewReader) checkPosition(ctx context.Context, p Projector, lsn func() pglogrepl.LSN) error {
	bound := r.staleAfter()
	if bound == 0 {
		return nil
	}
	if r.views.clock != nil && time.Since(r.scope().currentAt(p, r.views.mirror, time.Now())) <= bound && r.views.clock.within(ctx, bound, lsn) {
		return nil
	}
	if p != nil && p.Status().State == projectors.StateStarting { // as after a move to this node
		return r.unavailable(reasonUnknown)
	}
	r.views.warn("restricted reads refused until the view has caught up; see: lanternist status", r.name(), reasonStale)
	return r.unavailable(reasonStale)
}

// warnEvery is how often the same refusal of reads is logged.
const warnEvery = time.Minute

func (s *Views) warn(message, view, why string) {
	if s.isWarningDue(view, why) {
		s.log.Warn(message, "view", view, "why", why)
	}
}

// isWarningDue reports true once in warnEvery for each reason.
func (s *Views) isWarningDue(view, why string) bool {
	key := [2]string{view, why}
	if last, ok := s.warned.Load(key); !ok || time.Since(last.(time.Time)) >= warnEvery {
		s.warned.Store(key, time.Now())
		return true
	}
	return false
}

func maxStaleness(c *route.Config) time.Duration {
	if c.MaxStaleness == nil {
		return 0
	}
	return c.MaxStaleness()
}
