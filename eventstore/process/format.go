package process

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// recordFormat is the newest format of records.
//
//	1  has no member "format"
//	2  adds withdrawn calls, inputs that wait for an answer, omitted steps, parallel groups and timers that move
//	3  adds "type_version" to stored inputs and to the events of an undo
//
// Each format only adds members, and an absent one means what it did before. So Apply reads all, also in one stream.
const recordFormat = 3

// format returns the oldest format whose readers understand the record. Those of format 2 take every event for
// version 1, so other instances can continue on an older node during an upgrade.
func (r *Record) format() int {
	isLater := func(e Emitted) bool { return e.Version > 1 }
	if r.Kept != nil && r.Kept.Version > 1 || r.Failed != nil && r.Failed.Version > 1 ||
		r.Undo != nil && r.Undo.Request != nil && slices.ContainsFunc(r.Undo.Request.Emit, isLater) {
		return recordFormat
	}
	return 2
}

// noteFormat remembers the format of a record if this release cannot read it. The rest of the data may have any form.
func (i *Instance) noteFormat(data json.RawMessage) {
	if format := jsonrecord.Format(data); format > recordFormat {
		i.Newer = max(i.Newer, format)
	}
}

// checkFormat returns an error if a newer release has decided about the instance, so that its state may be wrong.
func (i *Instance) checkFormat() error {
	if err := jsonrecord.Check(i.Newer, recordFormat); err != nil {
		return fmt.Errorf("read an event of the instance: %w, and resume the instance", err)
	}
	return nil
}
