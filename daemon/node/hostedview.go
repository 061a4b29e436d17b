package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/views"
)

// differentLimit is how long a follower keeps a view whose live generation has another definition, as after a rollback.
// The client that has asked for it reads the result from this node.
const differentLimit = 5 * time.Second

// hostedView is one version of a view that is assigned to a follower.
type hostedView struct {
	viewVersion
	host *viewHost
	stop context.CancelFunc

	// These are guarded by host.mu.
	prepared   bool
	refusal    string
	projectors []daemon.HostedProjector // while they run
}

// report returns the state of the view. The caller holds host.mu.
func (v *hostedView) report() viewReport {
	r := viewReport{Key: v.key(), Prepared: v.prepared && v.obstacle() == nil, Refusal: v.refusal}
	for _, p := range v.projectors {
		r.Statuses = append(r.Statuses, p.Report())
	}
	r.Returns = slices.ContainsFunc(v.projectors, v.differs)
	return r
}

// differs reports whether the live generation of a projector has another definition, and no build is replacing it.
func (v *hostedView) differs(p daemon.HostedProjector) bool {
	return p.Status().Build == nil && (p.Outdated() || p.Definition().View.Hash() != v.Hash)
}

// run prepares the view, and runs it whenever the leader passes its duty to this node, until ctx ends.
func (v *hostedView) run(ctx context.Context) {
	h := v.host
	def, err := v.prepare(ctx)
	for err != nil {
		v.set(func() { v.refusal = err.Error() })
		if backoff.Sleep(ctx, filesEvery) != nil {
			return
		}
		def, err = v.prepare(ctx)
	}
	v.set(func() { v.prepared, v.refusal = true, "" })
	for ctx.Err() == nil {
		lease, err := h.member.Campaign(ctx, cluster.ViewDuty(v.Name), cluster.Claim{Allowed: v.mayTake})
		if err == nil {
			h.log.Info("view runs on this node", "view", v.Name, "term", lease.Term())
			err = v.serve(ctx, def, lease)
			h.releaseLease(lease, "")
		}
		if ctx.Err() == nil {
			h.log.Info("view returns to the leader", "view", v.Name, "why", err)
			_ = backoff.Sleep(ctx, instructEvery) // the loop ends with ctx
		}
	}
}

func (v *hostedView) set(change func()) {
	v.host.mu.Lock()
	defer v.host.mu.Unlock()
	change()
}

// prepare compiles the view as the leader has, and builds its indexes.
func (v *hostedView) prepare(ctx context.Context) (*views.View, error) {
	compiled, err := v.host.compileStored(v.Source, v.Tables)
	if err != nil {
		return nil, err
	}
	if compiled.Hash() != v.Hash || compiled.Binding() != v.Binding {
		return nil, fmt.Errorf("version %s compiles it differently than the leader; it moves when both nodes have the same version", v.host.version)
	}
	if !slices.Equal(v.host.standby.Sinks.Names().Of(compiled), v.Sinks) {
		return nil, errors.New("this node has other sinks than the leader")
	}
	return compiled, v.host.standby.local.Index(ctx, compiled)
}

// compileStored compiles the stored text of a view. ids has the ID of each table's definition.
func (h *viewHost) compileStored(source string, ids map[uint32]uint32) (*views.View, error) {
	var tables []*row.Schema
	for _, id := range ids {
		table, ok := h.standby.Registry.Schema(id)
		if !ok {
			return nil, fmt.Errorf("definition %d of a table is not known yet", id)
		}
		tables = append(tables, table)
	}
	defs, err := views.ParseStored(follow.StoredFile, source)
	if err != nil {
		return nil, err
	}
	compiled, err := views.Compile(defs, tables)
	if err != nil {
		return nil, err
	}
	if len(compiled) != 1 {
		return nil, fmt.Errorf("the leader has sent %d views in place of one", len(compiled))
	}
	return compiled[0], nil
}

// mayTake reports whether the leader has released the duty for this node, and the mirror has reached the checkpoints.
func (v *hostedView) mayTake(r cluster.Roster) (allowed bool) {
	h, duty := v.host, r.Duty(cluster.ViewDuty(v.Name))
	if duty.Next != h.name || h.erasures.holdsBack() {
		return false
	}
	a, all, _ := h.assignment(v.viewVersion)
	progress, _ := h.standby.Mirror.Progress()
	v.set(func() { allowed = a.Run && a.Term == duty.Term && progress.Offset >= all.Head && v.obstacle() == nil })
	return allowed
}

// errTableChanged is why a view returns to the leader after a change of one of its tables.
var errTableChanged = errors.New("a table has changed")

// obstacle returns why the view cannot run on this node now, or nil. The caller holds host.mu.
func (v *hostedView) obstacle() error {
	h := v.host
	_, all, assigned := h.assignment(v.viewVersion)
	if all.Epoch != h.standby.local.Epoch() {
		return errors.New("the source has another epoch")
	}
	if !assigned {
		return errors.New("the leader has asked for it")
	}
	if h.hasUnchecked(v.Tables, all) {
		return errTableChanged
	}
	for oid := range v.Tables {
		if !h.standby.Mirror.Loaded(oid) {
			return errors.New("a table is being loaded")
		}
	}
	return nil
}

// hasUnchecked reports whether a table has a definition that the leader had not compared with its views when it sent
// some assignments. The caller holds mu.
func (h *viewHost) hasUnchecked(tables map[uint32]uint32, all *assignments) bool {
	for oid := range tables {
		if h.newest[oid] > all.Newest {
			return true
		}
	}
	return false
}

// pauseIfChanged pauses the projectors unless the leader has compared this version with the newest definitions of its
// tables. The caller holds host.mu.
func (v *hostedView) pauseIfChanged() {
	if len(v.projectors) == 0 {
		return
	}
	if _, all, assigned := v.host.assignment(v.viewVersion); !assigned || v.host.hasUnchecked(v.Tables, all) {
		for _, p := range v.projectors {
			p.Pause([]string{"a table has changed; the view returns to the leader"}, "")
		}
	}
}

// serve runs the projectors under a lease. It returns why they have stopped.
func (v *hostedView) serve(ctx context.Context, def *views.View, lease *cluster.Lease) (err error) {
	h := v.host
	if err := h.settings.refresh(ctx); err != nil { // the leader may have changed the view's rules a moment ago
		return err
	}
	letters, err := h.backend.Control(ctx, lease.Duty)
	if err != nil {
		return err
	}
	h.duties.hold(h.duties.of(v.Name), lease)
	var list []daemon.HostedProjector
	defer func() {
		v.set(func() { v.projectors = nil })
		h.letters.Delete(v.Name)
		for _, p := range list {
			h.standby.Journal.Release(p.Name())
		}
		err = errors.Join(err, letters.Close())
	}()
	for _, sink := range v.Sinks {
		list = append(list, h.standby.local.NewProjector(def, sink))
	}
	h.letters.Store(v.Name, letters)
	v.set(func() {
		v.projectors = list
		v.pauseIfChanged()
	})
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	h.standby.local.Publish(v.Name, list)
	defer h.standby.local.Publish(v.Name, nil)
	for _, p := range list {
		running.Go(func() { _ = p.Serve(ctx) }) // it ends only with ctx or with the lease
	}
	return v.watch(ctx, list, lease)
}

// watch returns when the view must return to the leader.
func (v *hostedView) watch(ctx context.Context, list []daemon.HostedProjector, lease *cluster.Lease) (why error) {
	for same := time.Now(); why == nil; {
		if backoff.Sleep(ctx, watchEvery) != nil {
			return context.Cause(ctx)
		}
		if isLost(lease) {
			return lease.Confirm(ctx)
		}
		if a, _, _ := v.host.assignment(v.viewVersion); !a.Run {
			return errors.New("the leader has asked for it")
		}
		for _, p := range list {
			s := p.Status()
			if s.State == projectors.StateStopped && s.Error != "" {
				return errors.New(s.Error)
			}
			if len(s.Paused) > 0 {
				return errTableChanged
			}
		}
		if !slices.ContainsFunc(list, v.differs) {
			same = time.Now()
		} else if time.Since(same) > differentLimit {
			return errors.New("the live generation has another definition")
		}
		v.set(func() { why = v.obstacle() })
	}
	return why
}
