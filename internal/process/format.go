package process

import (
	"encoding/json"
	"fmt"
)

// recordFormat is the format of the records that this release writes.
//
//	1  has no member "format"
//	2  adds withdrawn calls, inputs that wait for an answer, omitted steps, parallel groups and timers that move
//
// Format 2 only adds members, and one that is absent means what format 1 did. So Apply reads both, also in one stream.
// Kept inputs and undos have the optional member "type_version", which older readers of format 2 ignore.
const recordFormat = 2

// noteFormat remembers the format of a record if this release cannot read it. The rest of the data may have any form.
func (i *Instance) noteFormat(data json.RawMessage) {
	var r struct {
		Format int `json:"format"`
	}
	if json.Unmarshal(data, &r) == nil && r.Format > recordFormat {
		i.Newer = max(i.Newer, r.Format)
	}
}

// checkFormat returns an error if a newer release has decided about the instance, so that its state may be wrong.
func (i *Instance) checkFormat() error {
	if i.Newer <= recordFormat {
		return nil
	}
	return fmt.Errorf("the instance has events of format %d, and this release reads formats 1 to %d; run the newer release again, and resume the instance",
		i.Newer, recordFormat)
}
