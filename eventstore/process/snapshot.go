package process

import (
	"encoding/json"
	"time"
)

// SnapshotForm names the JSON of an Instance in lanternist.snapshots. Change its number when an older snapshot would no
// longer continue as its events do, so that it is not read. A new member whose zero value fits old instances keeps it.
const SnapshotForm = "process/1"

// ParseSnapshot reads the JSON of an instance that has started.
func ParseSnapshot(state json.RawMessage) (*Instance, error) {
	i := &Instance{ // the JSON omits empty maps, and Apply writes to them
		Columns: map[string]json.RawMessage{}, Timers: map[string]time.Time{}, Fired: map[string]time.Time{},
		Calls: map[string]Called{}, Handled: map[string]bool{},
	}
	return i, json.Unmarshal(state, i)
}
