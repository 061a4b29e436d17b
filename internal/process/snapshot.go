package process

import (
	"encoding/json"
	"time"
)

// SnapshotForm names the JSON of an Instance in lanternist.snapshots. Change its number when the members of Instance or
// the meaning of Apply change, so that older snapshots are not read.
const SnapshotForm = "process/1"

// ParseSnapshot reads the JSON of an instance that has started.
func ParseSnapshot(state json.RawMessage) (*Instance, error) {
	i := &Instance{ // the JSON omits empty maps, and Apply writes to them
		Columns: map[string]json.RawMessage{}, Timers: map[string]time.Time{}, Fired: map[string]time.Time{},
		Calls: map[string]Called{}, Handled: map[string]bool{},
	}
	return i, json.Unmarshal(state, i)
}
