package consumers

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

const (
	runPrefix = "existing/"
	runFormat = 1
)

// RunState is the state of a run, or of one of its tables.
type RunState string

// The states. A run is RunRunning, RunDone or RunCanceled.
const (
	RunPending  RunState = "pending" // other tables are sent first
	RunWaiting  RunState = "waiting" // the mirror does not have the table's rows
	RunRunning  RunState = "running"
	RunDone     RunState = "done"    // each row was delivered, or is a dead letter
	RunRemoved  RunState = "removed" // the table is no longer captured
	RunCanceled RunState = "canceled"
)

// run is the stored form of one request. A value that a Sender has published is never changed.
type run struct {
	Format   int       `json:"format"`
	State    RunState  `json:"state"`
	Started  time.Time `json:"started"` // identifies the run, also in the ids of events
	Finished time.Time `json:"finished,omitzero"`
	Tables   []cursor  `json:"tables"`

	// Only a consumer with a view has these. Release 0.5.0 ignores them, and stores none.
	Filter     string    `json:"filter,omitempty"`    // Selection.Filter
	Refiltered time.Time `json:"refiltered,omitzero"` // the start of the last run for a changed filter
	Earlier    string    `json:"earlier,omitempty"`   // the filter that this run replaces, if all rows were sent with that
}

// cursor records how far a table was sent.
type cursor struct {
	Name     string        `json:"name"`
	OID      uint32        `json:"oid"`
	State    RunState      `json:"state"`               // Pending, RunRunning, RunDone or RunRemoved
	LoadedAt pglogrepl.LSN `json:"loaded_at,omitempty"` // identifies the load that After belongs to
	After    []byte        `json:"after,omitempty"`     // key of the last row that was sent
	Rows     int64         `json:"rows"`
}

func (c cursor) unfinished() bool { return c.State == RunPending || c.State == RunRunning }

func (r *run) running() bool { return r != nil && r.State == RunRunning }

// with returns the run with another cursor for one table.
func (r *run) with(i int, c cursor) *run {
	next := *r
	next.Tables = slices.Clone(r.Tables)
	if next.Tables[i] = c; !slices.ContainsFunc(next.Tables, cursor.unfinished) {
		next.State, next.Finished = RunDone, time.Now().UTC()
	}
	return &next
}

func runKey(projector string) string { return runPrefix + url.PathEscape(projector) }

// loadRun returns the latest run of a projector, or nil.
func loadRun(ctx context.Context, store control.Store, projector string) (*run, error) {
	var r *run
	_, err := jsonrecord.Read(ctx, store, runKey(projector), runFormat, &r)
	return r, err
}

func (r *run) save(ctx context.Context, store control.Store, projector string) error {
	return jsonrecord.Write(ctx, store, runKey(projector), r)
}

// ForgetRun removes the run of a projector.
func ForgetRun(ctx context.Context, store control.Store, projector string) error {
	return store.Delete(ctx, runKey(projector))
}

// StoredRuns returns the projectors that have a stored run.
func StoredRuns(ctx context.Context, store control.Store) (projectors []string, err error) {
	err = control.ListKeys(ctx, store, runPrefix, func(key string) error {
		name, err := url.PathUnescape(key[len(runPrefix):])
		projectors = append(projectors, name)
		return err
	})
	return projectors, err
}

// RunsOfTable returns the projectors whose latest run has a table.
func RunsOfTable(ctx context.Context, store control.Store, table string) (projectors []string, err error) {
	err = jsonrecord.Each(ctx, store, runPrefix, runFormat, func(escaped string, r *run) error {
		name, err := url.PathUnescape(escaped)
		if slices.ContainsFunc(r.Tables, func(c cursor) bool { return c.Name == table }) {
			projectors = append(projectors, name)
		}
		return err
	})
	return projectors, err
}
