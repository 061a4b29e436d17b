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
