package ingest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// TableState describes the definition of a captured table in the source.
type TableState struct {
	OID  uint32
	Name string // as it was captured
	// Now is its definition in the source's catalog; nil when the table is gone.
	Now *row.Schema
	// Problem is the reason why the table is not followed, with a fix, or "" if it is followed.
	Problem string
	// Successors are other tables that now have a name that this table had, with OID and name only. They need not be
	// captured.
	Successors []*row.Schema
}

// WatchConfig configures Watch.
type WatchConfig struct {
	// Every is the time between two checks of the catalog. Default 5s.
	Every time.Duration
	// Changed is called with all captured tables after each check. Optional.
	Changed func(tables []TableState)
	// Gone is called with the tables that no longer exist, before other tables with their names are captured. It must
	// not call methods of Tables other than Look. Optional.
	Gone func(tables []TableState)
	// Rewritten is called when the mirror has the doubts about rewritten columns, before their differences are appended.
	// It must not call methods of Tables other than Look. Optional.
	Rewritten func()
	// Adopter selects new tables for capture. Optional.
	Adopter Adopter
	// Followed reports that other nodes load copies of the tables. Such a copy can be compared only if a check after it
	// is on record, so each check is recorded at once.
	Followed bool
}

// Watch checks the source's catalog regularly, and whenever Look is called, until ctx ends. If rows changed without
// events, it appends the differences to the journal. A table that has left the publication is put back. If a table was
// dropped and another one created with its name, Watch captures the new one. It runs after Start, and waits for a
// source that is unavailable.
func (t *Tables) Watch(ctx context.Context, cfg WatchConfig) error {
	every := cmp.Or(cfg.Every, 5*time.Second)
	w := &watcher{Tables: t, cfg: cfg, last: map[uint32]*cdc.Shape{}, unpublished: map[uint32]bool{}, failed: map[uint32]string{}, refused: map[uint32]string{}}
	w.adoption.Adopter, w.altered = cfg.Adopter, map[uint32]pglogrepl.LSN{}
	defer w.disconnect()
	defer t.stopRecoveries()
	for {
		err := w.checkTables(ctx)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isFatal(err):
			return err
		case err != nil:
			w.disconnect()
			t.log.Warn("captured tables not checked", "error", err)
		}
		select {
		case <-t.look:
		case <-time.After(every):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Look makes Watch check the catalog now.
func (t *Tables) Look() {
	select {
	case t.look <- struct{}{}:
	default:
	}
}

// watcher is the state of one call of Watch.
type watcher struct {
	*Tables
	cfg     WatchConfig
	conn    *pgx.Conn
	catalog cdc.ShapeWatch
	// rewritten has the tables whose comparison the current check starts at its end, after cfg.Rewritten.
	rewritten []*row.Schema
	// last has the shapes of the last check. If one equals the stored shape, it is used in its place, because its
	// Horizon is newer.
	last map[uint32]*cdc.Shape
	// altered has CheckedTable.Altered.
	altered map[uint32]pglogrepl.LSN
	// streamed has what only the stream had named when the current check began.
	streamed map[uint32]unseen
	// unpublished has the tables that have left the publication, so that each is logged once.
	unpublished map[uint32]bool
	// failed has the last error of each table whose check fails, so that it is logged once.
	failed map[uint32]string
	// refused has the reasons why tables may not be published again. They are valid until the catalog changes.
	refused map[uint32]string

	adoption adoption
}

func (w *watcher) disconnect() {
	if w.conn != nil {
		_ = w.conn.Close(context.Background()) // it may be broken already
		w.conn = nil
	}
}

// checkTables checks the tables once. Meanwhile no table is added or removed.
func (w *watcher) checkTables(ctx context.Context) error {
	if err := w.turn.take(ctx); err != nil {
		return err
	}
	number := w.checks.begun.Add(1)
	states, err := w.tables(ctx)
	partial := len(states) < len(w.captured.since)
	w.turn.release()
	if err != nil {
		return err
	}
	if w.cfg.Changed != nil {
		w.cfg.Changed(states)
	}
	w.publishCheck(number, states, partial)
	return nil
}

// tables checks every captured table, and corrects what it can. An error of one table does not affect the others.
func (w *watcher) tables(ctx context.Context) (states []TableState, err error) {
	if w.conn == nil {
		if w.conn, err = cdc.Connect(ctx, w.source); err != nil {
			return nil, err
		}
	}
	w.stalled, w.streamed, w.rewritten = false, w.pump.unseen.list(), nil
	if err := w.tidyRecoveries(ctx); err != nil {
		return nil, err
	}
	before, _ := w.mirror.Progress()
	oids := slices.Sorted(maps.Keys(w.captured.since))
	shapes, read, err := w.catalog.Load(ctx, w.conn, w.source, oids)
	if err != nil {
		return nil, err
	}
	if read {
		clear(w.refused)
		w.adoption.done = time.Time{}
	}
	failures := w.mirror.Forsaken()
	for _, oid := range oids {
		state, err := w.table(ctx, oid, shapes[oid], failures[oid])
		switch {
		case err == nil:
			delete(w.failed, oid)
		case ctx.Err() != nil || w.conn.IsClosed() || isFatal(err) || state.Now == nil:
			return nil, err
		case w.failed[oid] != err.Error():
			w.failed[oid] = err.Error()
			w.log.Warn("captured table not checked", "table", state.Name, "error", err)
		}
		states = append(states, state)
	}
	if err := w.resumeRewritten(ctx); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(oids, func(oid uint32) bool { return w.failed[oid] != "" }) {
		if err := w.checked.advance(ctx, w.pump.control, before.LSN, w.cfg.Followed); err != nil {
			return nil, err
		}
	}
	if err := w.successors(ctx, states); err != nil {
		return nil, err
	}
	if err := w.replace(ctx, states); err != nil {
		return nil, err
	}
	return w.withAdopted(ctx, states)
}

// table compares the current shape of a table with the stored one, and corrects what it can.
func (w *watcher) table(ctx context.Context, oid uint32, now *cdc.Shape, failure string) (TableState, error) {
	was, err := w.shape(ctx, oid)
	if err != nil {
		return TableState{}, err
	}
	state := TableState{OID: oid, Name: w.nameOf(oid, was)}
	if now == nil {
		w.interrupt(oid)
		return state, w.loader.Remove(ctx, oid)
	}
	if state.Now, err = w.register(ctx, now); err != nil {
		return state, err
	}
	if err := w.claimName(ctx, state.Now); err != nil {
		return state, err
	}
	if !now.Sends() {
		if err := w.suspend(ctx, state.Now); err != nil {
			return state, err
		}
		state.Problem, err = w.publishAgain(ctx, now)
		if err != nil && ctx.Err() == nil {
			state.Problem = fmt.Sprintf("%s is not in the publication, and could not be added: %v", state.Now.QualifiedName(), err)
		}
		if err != nil || state.Problem != "" {
			return state, errors.Join(err, w.leaveUnpublished(ctx, state.Now))
		}
		// publishAgain has read the shape again. The table may have a key now that the first shape lacked.
		if state.Now, err = w.register(ctx, now); err != nil {
			return state, err
		}
	}
	delete(w.unpublished, oid)
	if state.Problem = unfollowed(now); state.Problem != "" && failure != "" {
		w.interrupt(oid)
		return state, nil
	}
	state.Problem = ""
	return state, w.adoptShape(ctx, state.Now, was, now, failure)
}

// register registers the definition in a shape.
func (w *watcher) register(ctx context.Context, now *cdc.Shape) (*row.Schema, error) {
	s, err := w.registry.Register(ctx, now.Definition)
	if err != nil {
		return nil, &fatal{fmt.Errorf("register %s: %w", now.Definition.QualifiedName(), err)}
	}
	now.Definition = withSwitchesOf(now.Definition, s)
	return withUnstored(s, now.Definition), nil
}

// confusable reports whether earlier changes could be taken for changes of a new definition.
func (w *watcher) confusable(now *row.Schema) bool {
	return slices.ContainsFunc(w.registry.Versions(now.OID), func(s *row.Schema) bool { return cdc.Confusable(s, now) })
}

func sameShape(a, b *cdc.Shape) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}

// unfollowed returns the reason why changes of a table with this shape cannot be followed, or "" if they can.
func unfollowed(s *cdc.Shape) string {
	if why := cdc.ExcludedKey(s.Definition); why != "" {
		return why + ": give the table another key"
	}
	if len(s.Definition.Key) == 0 {
		return fmt.Sprintf("%s has no primary key and no replica identity index: ALTER TABLE %s ADD PRIMARY KEY (…);", s.Definition.QualifiedName(), s.Definition.QualifiedName())
	}
	if s.Uncovered {
		return fmt.Sprintf("the replica identity index of %s does not have the columns of its primary key: ALTER TABLE %s REPLICA IDENTITY DEFAULT;", s.Definition.QualifiedName(), s.Definition.QualifiedName())
	}
	return ""
}

// nameOf returns the name by which a table was captured.
func (w *watcher) nameOf(oid uint32, was *cdc.Shape) string {
	if was != nil {
		return was.Definition.QualifiedName()
	}
	if s, ok := w.registry.Latest(oid); ok {
		return s.QualifiedName()
	}
	return strconv.Itoa(int(oid))
}

// publishAgain puts a table back into the publication, with the column list that it had. If it cannot, it returns the
// reason.
func (w *watcher) publishAgain(ctx context.Context, now *cdc.Shape) (problem string, err error) {
	name := now.Definition.QualifiedName()
	if !w.unpublished[now.Definition.OID] {
		w.unpublished[now.Definition.OID] = true
		w.log.Warn("table has left the publication, or not all of its changes are sent", "table", name)
	}
	if now.Published == 0 && now.PartitionOf != "" {
		return fmt.Sprintf("%[1]s is now a partition of %[2]s, and its changes are sent as those of %[2]s: use that table in source.tables and in views, and run `lanternist apply`",
			name, now.PartitionOf), nil
	}
	if now.Unlogged != "" {
		return fmt.Sprintf("a partition of %s is unlogged, so its changes are not sent: ALTER TABLE %s SET LOGGED;", name, now.Unlogged), nil
	}
	if now.Filtered {
		return fmt.Sprintf("publication %s filters the rows of %s: add the table again without WHERE, as `lanternist check` shows", w.source.Publication, name), nil
	}
	if byPartition := now.Kind == "p" && now.Options != "" && !strings.Contains(now.Options, "root"); byPartition || now.Published != 0 {
		return fmt.Sprintf("publication %s sends only %q of %s: ALTER PUBLICATION %s SET (publish = 'insert, update, delete, truncate', publish_via_partition_root = true);",
			w.source.Publication, now.Options, name, w.source.Publication), nil
	}
	if why := w.refused[now.Definition.OID]; why != "" {
		return why, nil
	}
	names := cdc.TableNames([]*row.Schema{now.Definition})
	plan, err := cdc.PlanPublication(ctx, w.source, names, nil)
	if err == nil {
		err = applyPublication(ctx, w.source, plan)
	}
	if refused, ok := errors.AsType[*cdc.PublicationError](err); ok {
		problem = fmt.Sprintf("%s is not in the publication: %s", name, refused.Error())
		w.refused[now.Definition.OID] = problem
		return problem, nil
	}
	if err != nil {
		return "", err
	}
	if err := cdc.SettlePublication(ctx, w.source, names); err != nil {
		return "", err
	}
	shapes, err := cdc.LoadCapturedShapes(ctx, w.conn, w.source, []uint32{now.Definition.OID})
	if err != nil {
		return "", err
	}
	if put := shapes[now.Definition.OID]; put != nil {
		*now = *put
	}
	if !now.Sends() {
		return name + " is not in the publication", nil
	}
	return "", nil
}

// Forget removes what is stored of a table that is no longer in the source. Nothing may need the table any more.
func (t *Tables) Forget(ctx context.Context, oid uint32) error {
	if err := t.turn.take(ctx); err != nil {
		return err
	}
	defer t.turn.release()
	if err := t.loader.Remove(ctx, oid); err != nil {
		return err
	}
	err := t.pump.Do(ctx, func(ctx context.Context) error {
		if err := t.captured.remove(ctx, oid); err != nil {
			return err
		}
		if t.isReplaced(oid) {
			t.leftRows = true
			return nil
		}
		return t.mirror.DropTable(oid)
	})
	if err != nil {
		return fmt.Errorf("remove table %d: %w", oid, err)
	}
	delete(t.shapes, oid)
	return t.pump.control.Delete(ctx, shapeKey(oid))
}
