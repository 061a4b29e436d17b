package wire

import (
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/asof"
)

// FrozenStatus describes a view as of a moment.
type FrozenStatus struct {
	Name      string       `json:"name"`
	View      string       `json:"view" doc:"The view that this one was made from."`
	At        string       `json:"at" doc:"The requested moment: a time or a position."`
	LSN       string       `json:"lsn" doc:"The view reflects everything that committed before this position, and nothing that committed after the moment."`
	Offset    event.Offset `json:"offset" doc:"Offset of the last event that the view reflects."`
	Committed time.Time    `json:"committed,omitzero" doc:"When the last transaction that the view reflects committed, by the source's clock."`
	Epoch     string       `json:"epoch"`
	Made      time.Time    `json:"made"`
	Sinks     []string     `json:"sinks"`
	Documents int64        `json:"documents"`
	Parked    int64        `json:"parked" doc:"Documents that a sink refused: dead letters."`
}

// FrozenStatusOf returns the description of a view.
func FrozenStatusOf(r *asof.Record) FrozenStatus {
	s := FrozenStatus{
		Name: r.Name, View: r.View, At: r.At, LSN: r.LSN.String(), Offset: r.Offset, Epoch: r.Epoch, Made: r.Made,
		Sinks: slices.Clone(r.Sinks), Documents: r.Documents, Parked: r.Parked,
	}
	if r.Last != nil {
		s.Committed = r.Last.CommitTime
	}
	return s
}

// AsofBody is the progress of making a view as of a moment.
type AsofBody struct {
	View       string        `json:"view" doc:"The view that the new one is made from."`
	Name       string        `json:"name" doc:"Name of the new view."`
	At         string        `json:"at"`
	Checkpoint string        `json:"checkpoint" doc:"The copy of the mirror from which the view is made."`
	State      JobState      `json:"state" enum:"running,done,failed"`
	Started    time.Time     `json:"started"`
	Finished   time.Time     `json:"finished,omitzero"`
	Unit       string        `json:"unit" doc:"The unit of done and total: bytes of the checkpoint, batches of the journal, or documents."`
	Done       int64         `json:"done"`
	Total      int64         `json:"total"`
	Result     *FrozenStatus `json:"result,omitempty" doc:"The new view, when it is complete."`
	Error      string        `json:"error,omitempty"`
}
