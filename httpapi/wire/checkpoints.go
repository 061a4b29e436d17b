package wire

import (
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

// CheckpointsStatus is what is known about the copies of the mirror without asking their store.
type CheckpointsStatus struct {
	Last  *CheckpointStatus `json:"last,omitempty" doc:"The newest known copy."`
	Error string            `json:"error,omitempty" doc:"Why the last attempt failed."`
}

// CheckpointStatus describes a stored copy of the mirror.
type CheckpointStatus struct {
	Name      string       `json:"name"`
	Offset    event.Offset `json:"offset" doc:"Offset of the last event in the copy."`
	LSN       string       `json:"lsn" doc:"The copy has everything that committed before this position."`
	Committed time.Time    `json:"committed,omitzero" doc:"When the last transaction in the copy committed, by the source's clock."`
	Made      time.Time    `json:"made"`
	Tables    int          `json:"tables" doc:"How many tables are complete in the copy."`
	Rows      int64        `json:"rows" doc:"About how many rows these tables have."`
	Bytes     int64        `json:"bytes" doc:"Size of its files, including those that other checkpoints share."`
}

// CheckpointStatusOf returns the description of a copy.
func CheckpointStatusOf(m *copies.Manifest) CheckpointStatus {
	s := CheckpointStatus{Name: m.Name(), Offset: m.Offset, LSN: m.LSN.String(), Made: m.Made, Bytes: m.Size()}
	if m.Last != nil {
		s.Committed = m.Last.CommitTime
	}
	for _, t := range m.Tables {
		if t.Complete {
			s.Tables++
			s.Rows += t.Rows
		}
	}
	return s
}

// CheckpointsBody is the list of the stored copies of the mirror.
type CheckpointsBody struct {
	Checkpoints []CheckpointStatus `json:"checkpoints" doc:"Ordered by offset."`
	Damaged     []string           `json:"damaged,omitempty" doc:"The errors of copies that cannot be read."`
}

// CheckpointBody is the progress of making a copy of the mirror.
type CheckpointBody struct {
	Job
	Result *CheckpointStatus `json:"result,omitempty" doc:"The copy, when it is complete."`
}
