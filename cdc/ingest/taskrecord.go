package ingest

import (
	"context"
	"strconv"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// keyRecovery and an OID are the key of a table's recoveryTask.
const keyRecovery = "ingest/recovery/"

// recoveryFormat is the format of stored tasks.
const recoveryFormat = 1

// taskRecord is the stored form of a recoveryTask. Only this file knows how its flags encode the state and the gap.
type taskRecord struct {
	Format    int              `json:"format"`
	Why       string           `json:"why"`
	Right     pglogrepl.LSN    `json:"right,omitempty"`
	Hole      bool             `json:"hole,omitempty"`
	Announced bool             `json:"announced,omitempty"`
	AfterGap  bool             `json:"after_gap,omitempty"`
	Moved     map[string]int16 `json:"moved,omitempty"`
	Compare   bool             `json:"compare,omitempty"`
	Load      pglogrepl.LSN    `json:"load,omitempty"`
	Columns   []int16          `json:"columns,omitempty"`
	Scope     *cdc.Scope       `json:"scope,omitempty"`
	Resend    bool             `json:"resend,omitempty"`
	Replaces  uint32           `json:"replaces,omitempty"`
	New       bool             `json:"new,omitempty"`
	Skip      pglogrepl.LSN    `json:"skip,omitempty"`
	Rewritten []int16          `json:"rewritten,omitempty"`
}

func (r recoveryTask) record() taskRecord {
	if r.state == tableDropping {
		r.Load = never
	}
	return taskRecord{
		Format: recoveryFormat, Why: r.Why, Right: r.Right, Moved: r.Moved, Skip: r.Skip, Rewritten: r.Rewritten,
		Load: r.Load, Columns: r.Columns, Scope: r.Scope, Replaces: r.Replaces,
		Compare: r.state.hasStaleRows(), Resend: r.state.resends(), New: r.state == tableNew,
		Hole: r.gap >= gapOfTable, Announced: r.gap >= gapAnnounced, AfterGap: r.gap >= gapOfAll && r.gap != gapAnnounced,
	}
}

func (r taskRecord) task() recoveryTask {
	task := recoveryTask{
		Why: r.Why, Right: r.Right, Moved: r.Moved, Skip: r.Skip, Load: r.Load, Columns: r.Columns, Scope: r.Scope, Replaces: r.Replaces,
		Rewritten: r.Rewritten,
	}
	switch {
	case r.Load == never:
		task.state, task.Load = tableDropping, 0
	case !r.Resend:
		task.state = tableComparing
	case r.Compare:
		task.state = tableComparingAndResending
	case r.New:
		task.state = tableNew
	default:
		task.state = tableResending
	}
	switch {
	case r.Announced && r.AfterGap:
		task.gap = gapAnnouncedAgain
	case r.Announced:
		task.gap = gapAnnounced
	case r.AfterGap:
		task.gap = gapOfAll
	case r.Hole:
		task.gap = gapOfTable
	}
	return task
}

func recoveryKey(oid uint32) string { return keyRecovery + strconv.FormatUint(uint64(oid), 10) }

func (r recoveryTask) store(ctx context.Context, store control.Store, oid uint32) error {
	return jsonrecord.Write(ctx, store, recoveryKey(oid), r.record())
}

// storedTasks returns the unfinished tasks, by OID.
func storedTasks(ctx context.Context, store control.Store) (map[uint32]recoveryTask, error) {
	tasks := map[uint32]recoveryTask{}
	err := jsonrecord.Each(ctx, store, keyRecovery, recoveryFormat, func(name string, r *taskRecord) error {
		oid, err := strconv.ParseUint(name, 10, 32)
		tasks[uint32(oid)] = r.task()
		return wrapped(keyRecovery+name, err)
	})
	return tasks, wrapped("read unfinished comparisons", err)
}
