package ingest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/row"
)

// keyRecovery and an OID are the key of a table's recoveryTask.
const keyRecovery = "ingest/recovery/"

// recoveryFormat is the format of stored tasks.
const recoveryFormat = 1

// recoveryTask describes what the journal lacks of a table. It is stored before the table's new shape, and deleted after
// the doubt has ended. Its progress is not stored: the mirror has the differences that were appended.
type recoveryTask struct {
	Format int    `json:"format"`
	Why    string `json:"why"`
	// Right is a position at which the journal still had all changes of the table.
	Right pglogrepl.LSN `json:"right,omitempty"`
	// Hole reports that the stream has left out changes, so that there is a gap even without a difference.
	Hole bool `json:"hole,omitempty"`
	// Announced is true if the journal already has a gap of all tables. The comparison then appends no gap.
	Announced bool `json:"announced,omitempty"`
	// AfterGap is true if the task includes the work for a gap of all tables. Announced implies it.
	AfterGap bool `json:"after_gap,omitempty"`

	// Moved is as in mirror.Doubt.
	Moved map[string]int16 `json:"moved,omitempty"`
	// Compare requests the differences between the mirror's table, whose LoadedAt is Load, and the source's. Columns and
	// Scope are as in cdc.Rewrite.
	Compare bool          `json:"compare,omitempty"`
	Load    pglogrepl.LSN `json:"load,omitempty"`
	Columns []int16       `json:"columns,omitempty"`
	Scope   *cdc.Scope    `json:"scope,omitempty"`

	// Resend reports that consumers have other rows under the table's name than the mirror. They have those of the table
	// Replaces, or unknown ones if that is 0.
	Resend   bool   `json:"resend,omitempty"`
	Replaces uint32 `json:"replaces,omitempty"`
	// New reports that consumers only lack the rows of the table's first load.
	New bool `json:"new,omitempty"`
	// Skip is as in mirror.Doubt.
	Skip pglogrepl.LSN `json:"skip,omitempty"`
}

func (r recoveryTask) followsGap() bool { return r.AfterGap || r.Announced }

// canCompare reports whether a mirror has the rows that the journal's readers know, under the table's current key. A
// copy that a follower has loaded after the migration has the source's rows instead.
func (r recoveryTask) canCompare(m *mirror.Mirror, table *row.Schema) bool {
	state, _, err := m.LoadState(table.OID)
	return err == nil && state.Complete && state.LoadedAt == r.Load && state.CopiedAt <= r.Right && !m.HasOtherKey(table)
}

// after returns a task that also does the work of an unfinished one.
func (r recoveryTask) after(old recoveryTask) recoveryTask {
	r.Right, r.Skip, r.Hole = min(r.Right, old.Right), old.Skip, r.Hole || old.Hole
	r.AfterGap = r.AfterGap || old.followsGap()
	r.New, r.Moved = false, maps.Collect(maps.All(r.Moved))
	maps.Copy(r.Moved, old.Moved)
	switch {
	case !old.Compare:
	case !r.Compare:
		r.Compare, r.Load, r.Columns, r.Scope = true, old.Load, old.Columns, old.Scope
	case len(r.Columns) == 0 || len(old.Columns) == 0:
		r.Load, r.Columns, r.Scope = old.Load, nil, r.Scope.Union(old.Scope)
	default:
		r.Load, r.Columns = old.Load, slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Columns, old.Columns))))
	}
	switch {
	case !old.Resend:
	case !r.Resend:
		r.Resend, r.Replaces = true, old.Replaces
	case r.Replaces != old.Replaces:
		r.Replaces = 0
	}
	if r.Resend {
		r.Columns = nil
	}
	return r
}

func recoveryKey(oid uint32) string { return keyRecovery + strconv.FormatUint(uint64(oid), 10) }

func (r recoveryTask) store(ctx context.Context, store control.Store, oid uint32) error {
	r.Format = recoveryFormat
	text, err := json.Marshal(r)
	if err == nil {
		err = store.Put(ctx, recoveryKey(oid), text)
	}
	return wrapped("write "+recoveryKey(oid), err)
}

// storedTasks returns the unfinished tasks, by OID.
func storedTasks(ctx context.Context, store control.Store) (map[uint32]recoveryTask, error) {
	tasks := map[uint32]recoveryTask{}
	err := store.List(ctx, keyRecovery, func(key string, value []byte) error {
		var task recoveryTask
		oid, err := strconv.ParseUint(strings.TrimPrefix(key, keyRecovery), 10, 32)
		if err == nil {
			err = json.Unmarshal(value, &task)
		}
		if task.Format > recoveryFormat {
			err = fmt.Errorf("format %d is newer than this program; run the version that wrote it", task.Format)
		}
		tasks[uint32(oid)] = task
		return wrapped(key, err)
	})
	return tasks, wrapped("read unfinished comparisons", err)
}

// Recovering returns the tables with unfinished comparisons, in ascending order of OID.
func Recovering(ctx context.Context, store control.Store) ([]uint32, error) {
	tasks, err := storedTasks(ctx, store)
	return slices.Sorted(maps.Keys(tasks)), err
}

// ComparesAll reports whether each of the tables has an unfinished comparison, and the mirror has the rows for it.
func ComparesAll(ctx context.Context, store control.Store, m *mirror.Mirror, tables []*row.Schema) (bool, error) {
	tasks, err := storedTasks(ctx, store)
	return !slices.ContainsFunc(tables, func(table *row.Schema) bool {
		task := tasks[table.OID]
		return !task.Compare || !task.canCompare(m, table)
	}), err
}
