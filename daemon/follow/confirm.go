package follow

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// A Confirmer keeps a token from passing a migration that has sent nothing through the stream, such as a rewrite.
//
// A token is confirmed after a look at the catalog that began after the request. The look compares the signs of the
// view's tables with those of ingest's last check. If one differs, ingest checks again. The mirror and the projector
// then know of every migration before the token, and their state decides what the request waits for.
//
// It runs on the leader, and sends no query unless a request asks. Waiting is left to package httpapi.

// ProjectorState is the state of a view in a sink at one moment.
type ProjectorState struct {
	View   *views.View // of the documents that readers see
	Paused []string    // the reasons; read before View
	// PausedTenants has the reason for each tenant that is paused alone.
	PausedTenants map[string]string
	// Next is the definition that replaces View because a table has changed, or nil.
	Next  *views.View
	Local bool // this node runs it
}

// Deployment has the projectors. It must be safe for concurrent use.
type Deployment interface {
	ProjectorNames() []string
	ProjectorState(name string) (ProjectorState, bool)
}

// ConfirmerConfig has what a Confirmer uses.
type ConfirmerConfig struct {
	Source     cdc.Config
	Tables     *ingest.Tables
	Mirror     *mirror.Mirror
	Deployment Deployment
	// AddsTenants reports that views get new tenants without an apply. A read of all tenants then waits for them.
	AddsTenants bool
	// Outage returns why the source is not read, or nil. It may then have gone back, and give out old positions again.
	Outage func() *wire.Outage
	Stream reads.Source
}

// Confirmer implements reads.Confirmer. It is safe for concurrent use.
type Confirmer struct {
	cfg     ConfirmerConfig
	looks   *looker
	covered coverage
}

// NewConfirmer returns a Confirmer that confirms nothing before Run.
func NewConfirmer(cfg ConfirmerConfig, log *slog.Logger) *Confirmer {
	return &Confirmer{cfg: cfg, looks: newLooker(cfg.Source, log)}
}

// Run looks at the catalog on request, until ctx ends.
func (c *Confirmer) Run(ctx context.Context) {
	var looking sync.WaitGroup
	defer looking.Wait()
	looking.Go(func() { c.looks.run(ctx) })
	c.coverChecks(ctx)
}

// coverChecks remembers the position of each regular check for the views that it has found intact. So older tokens stay
// valid when a view pauses.
func (c *Confirmer) coverChecks(ctx context.Context) {
	for {
		check, next := c.cfg.Tables.LastCheck()
		current := map[string]*views.View{}
		for _, name := range c.cfg.Deployment.ProjectorNames() {
			if s, ok := c.scopeOf(wire.ConfirmRequest{Projector: name}); ok {
				current[name] = s.View
				c.conclude(wire.ConfirmRequest{Projector: name}, s, check, check.Moment)
			}
		}
		c.covered.keep(current)
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// streamWait is how long an attempt waits for the stream. That usually saves a second look.
const streamWait = 10 * time.Millisecond

// Confirm implements reads.Confirmer.
func (c *Confirmer) Confirm(ctx context.Context, q wire.ConfirmRequest) wire.Confirmation {
	if outage := c.cfg.Outage(); outage != nil {
		return hold("the daemon does not read the source: " + strings.Join(outage.Reasons, ", "))
	}
	if !c.isOfStream(ctx, q) {
		return hold("the source does not answer, and the token has no epoch")
	}
	s, ok := c.scopeOf(q)
	if !ok {
		return hold(holdMoving)
	}
	if floor, ok := c.covered.floor(s, q.LSN, c.looks.isAway()); ok {
		return wire.Confirmation{Floor: floor}
	}
	check, _ := c.cfg.Tables.LastCheck()
	// A further migration can end a pause. Other holds end without a look.
	if known := s.verdict(c.cfg.Mirror, nil); known.Hold != "" && !(known.Paused && s.isChecked(check)) {
		return known
	}
	return c.confirmByLook(ctx, q, s, check)
}

// confirmByLook looks at the catalog, and performs the step that decide returns.
func (c *Confirmer) confirmByLook(ctx context.Context, q wire.ConfirmRequest, s scope, check ingest.Check) wire.Confirmation {
	_, wasSeen := c.covered.floor(s, q.LSN, true)
	seen, ok := c.looks.look(ctx, s.signs(check), s.names(check), wasSeen || q.LSN <= check.Flushed)
	found := findings{answered: ok, away: !ok && c.looks.isAway(), checked: q.LSN <= check.Flushed && len(s.unknown) == 0}
	if ok {
		found.early, found.running = seen.Inserted < q.LSN, q.XID != 0 && seen.Running(q.XID)
		found.newTenant, found.changed = s.newTenant(check, seen.named, c.cfg.Tables), !s.isUnchanged(check, seen)
	} else if floor, covered := c.covered.floor(s, q.LSN, true); covered && found.away {
		return wire.Confirmation{Floor: floor}
	}
	switch next, held := decide(found, c.cfg.AddsTenants); next {
	case stepHold:
		return held
	case stepAdopt:
		c.cfg.Tables.Look()
		return held
	case stepLastCheck:
		return c.conclude(q, s, check, check.Moment)
	case stepNewCheck:
		if c.cfg.Tables.CheckNow(ctx) != nil {
			return hold(holdUnchecked)
		}
		check, _ = c.cfg.Tables.LastCheck()
	}
	if streamed, _ := c.cfg.Mirror.Progress(); s.needsStream(check, streamed) {
		ctx, cancel := context.WithTimeout(ctx, streamWait)
		defer cancel()
		_ = broadcast.Until(ctx, c.cfg.Mirror.Progress, func(at mirror.Progress) bool { return at.LSN >= q.LSN }) // conclude checks it
	}
	return c.conclude(q, s, check, seen.Moment)
}

// conclude returns the verdict on a scope whose migrations up to a moment are known to a check, and remembers it.
func (c *Confirmer) conclude(q wire.ConfirmRequest, looked scope, check ingest.Check, at cdc.Moment) wire.Confirmation {
	s, ok := c.scopeOf(q)
	if !ok || !s.same(looked) {
		return hold(holdMoving)
	}
	if streamed, _ := c.cfg.Mirror.Progress(); s.needsStream(check, streamed) {
		if streamed.LSN < q.LSN {
			return wire.Confirmation{Hold: "the stream has not reached it", Early: true}
		}
		at.Settled, at.Flushed = min(at.Settled, streamed.LSN), min(at.Flushed, streamed.LSN)
	}
	verdict := s.verdict(c.cfg.Mirror, c.cfg.Tables.HasUnseen)
	if verdict.Hold == "" && !s.isChecked(check) {
		return hold(holdUnchecked)
	}
	c.covered.add(s, at, verdict)
	return verdict
}
