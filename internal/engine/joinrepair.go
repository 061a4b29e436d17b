package engine

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/base/jsonrecord"
	"github.com/lanternist/lanternist/internal/engine/schedule"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/verify"
	"github.com/lanternist/lanternist/views"
)

const (
	keyJoinRepair    = "join-repair" // of the joinRepairRecord in the control store
	joinRepairFormat = 1
	lockJoinRepair   = "join repair" // to change the record, so one generation is repaired at a time
)

// joinRepair corrects the documents that releases up to 2bf3bd0 wrote through a stale index. They kept the index of a
// column after another column had taken its name. A start rebuilds such an index, so the mirror has no trace of it.
// Only the stored definitions of the tables show which views may be affected. It is safe for concurrent use.
type joinRepair struct {
	log    *slog.Logger
	stores *stores.Stores

	record   atomic.Pointer[joinRepairRecord] // nil until it is stored
	replaced sync.Map                         // results of usesReplacedColumn, by hash and binding
}

// joinRepairRecord identifies the generations that need no repair. It is immutable.
type joinRepairRecord struct {
	Format int       `json:"format"`
	Since  time.Time `json:"since"`          // no earlier release has written to the generations created after it
	Done   []string  `json:"done,omitempty"` // the repaired generations, as due names them
}

// repairJoins repairs the live generations. A kept one is repaired when a rollback has made it live.
func (r *reconciler) repairJoins(now *state) (due []schedule.Step) {
	j := r.joinRepair
	if _, mixed := r.otherVersion(); mixed {
		return nil // that node may still write through a stale index
	}
	if j.record.Load() == nil {
		return []schedule.Step{{Name: "begin join repair", Locks: []string{lockJoinRepair}, Background: true, Run: j.begin}}
	}
	for _, p := range now.projectors() {
		generation := j.due(p)
		if generation == "" || !isHeld(p.duty) || p.Runner.Status().State != projectors.StateRunning {
			continue
		}
		due = append(due, schedule.Step{
			Name: "repair joins of " + p.Name(), Locks: []string{lockJoinRepair}, Pause: buildPause, Background: true,
			Obsolete: func() bool { return p.removed.Load() || !isHeld(p.duty) || j.due(p) != generation },
			Run:      func(ctx context.Context) error { return j.repair(ctx, p, generation) },
		})
	}
	return due
}

// begin reads the record, or stores the first one.
func (j *joinRepair) begin(ctx context.Context) error {
	var record joinRepairRecord
	found, err := jsonrecord.Read(ctx, j.stores.Control, keyJoinRepair, joinRepairFormat, &record)
	if err != nil {
		return err
	}
	if !found {
		return j.store(ctx, joinRepairRecord{Format: joinRepairFormat, Since: time.Now().UTC()})
	}
	j.record.Store(&record)
	return nil
}

func (j *joinRepair) store(ctx context.Context, record joinRepairRecord) error {
	if err := jsonrecord.Write(ctx, j.stores.Control, keyJoinRepair, record); err != nil {
		return err
	}
	j.record.Store(&record)
	return nil
}

// due returns a name for the live generation of a projector if it is to be repaired, or "". It does no I/O.
func (j *joinRepair) due(p *runner) string {
	record := j.record.Load()
	if record == nil || !j.usesReplacedColumn(p.view()) {
		return ""
	}
	for _, g := range ownStatus(p).Generations {
		name := fmt.Sprintf("%s/%d", p.Name(), g.Number)
		if g.Live && g.Created.Before(record.Since) && !slices.Contains(record.Done, name) {
			return name
		}
	}
	return ""
}

// usesReplacedColumn reports whether another column has ever had the name of a column in one of a view's indexes. Only
// changes before the upgrade matter, so the first result is kept.
func (j *joinRepair) usesReplacedColumn(v *views.View) bool {
	key := v.Hash() + v.Binding()
	stored, _ := j.replaced.Load(key)
	if known, ok := stored.(bool); ok {
		return known
	}
	replaced := false
	for _, ix := range v.Indexes() {
		replaced = replaced || slices.ContainsFunc(j.stores.Registry.Versions(ix.OID), func(s *row.Schema) bool {
			then := ix.In(s)
			return then.Identities != nil && !then.Equal(ix)
		})
	}
	j.replaced.Store(key, replaced)
	return replaced
}

// repair corrects the live generation in place, and records that. After a crash it is due again.
func (j *joinRepair) repair(ctx context.Context, p *runner, generation string) error {
	j.log.Warn("documents are being checked: a join or group column was replaced before the upgrade", "projector", p.Name())
	written, err := verify.Correct(ctx, verify.Comparison{
		View: p.view(), Truth: verify.Mirror{Mirror: j.stores.Mirror}, Sinks: []verify.Sink{comparedSink(&j.stores.Sinks, p)},
		Ask: func(pglogrepl.LSN) {}, // the mirror has reached the position already
	})
	if err != nil || j.due(p) != generation {
		return err
	}
	record := *j.record.Load()
	record.Done = append(slices.Clip(record.Done), generation)
	if err := j.store(ctx, record); err != nil {
		return err
	}
	j.log.Info("documents checked after the upgrade", "projector", p.Name(), "written", written)
	return nil
}
