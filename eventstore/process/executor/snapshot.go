package executor

import (
	"context"
	"encoding/json"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// snapshotEvery is the number of events between two snapshots of an instance.
const snapshotEvery = 500

// readSnapshot replaces the state of an instance by its snapshot. Without a usable one, the instance stays as it is and
// is read from its first event.
func (x *Executor) readSnapshot(ctx context.Context, i *instance) {
	snapshot, err := eventstore.New(x.pool).ReadSnapshot(ctx, i.stream, process.SnapshotForm)
	if err == nil && snapshot.Version > 0 {
		var at *process.Instance
		if at, err = process.ParseSnapshot(snapshot.State); err == nil {
			i.at, i.snapshot = at, at.Version
		}
	}
	if err != nil {
		x.log.Debug("snapshot not read", "stream", i.stream, "error", err)
	}
}

// saveSnapshotQuery stores nothing on another server than the one that the instance was read from. A promoted standby
// may lack its last events.
const saveSnapshotQuery = `INSERT INTO lanternist.snapshots AS s (stream, form, version, state)
	SELECT $1, $2, $3, $4::text::jsonb WHERE pg_postmaster_start_time() = $5
	ON CONFLICT (stream, form) DO UPDATE SET version = excluded.version, state = excluded.state WHERE s.version < excluded.version`

// saveSnapshot stores a snapshot of a running instance if one is due. After an error, it waits until the next is due.
func (x *Executor) saveSnapshot(ctx context.Context, i *instance) {
	if i.at.Version < i.snapshot+snapshotEvery || i.at.Status == "" || i.at.Ended() || i.purged {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	i.snapshot = i.at.Version
	state, err := json.Marshal(i.at)
	if err == nil && len(state) <= maxChangeBytes {
		_, err = x.pool.Exec(ctx, saveSnapshotQuery, i.stream, process.SnapshotForm, i.at.Version, string(state), i.server)
	}
	if err != nil {
		x.log.Warn("snapshot not saved; the instance is read from an earlier event", "stream", i.stream, "error", err)
	}
}

// purgeSnapshots deletes the snapshots of a process's instances that have ended.
func (x *Executor) purgeSnapshots(ctx context.Context, name string) error {
	_, err := x.pool.Exec(ctx, `DELETE FROM lanternist.snapshots s WHERE `+ofProcess+` AND starts_with(form, 'process/')
		AND NOT EXISTS (SELECT FROM lanternist.instances i WHERE i.stream = s.stream)`, name)
	if isMissing(err) { // the role may not use snapshots
		return nil
	}
	return err
}
