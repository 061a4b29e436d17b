package reads

import (
	"strconv"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
)

// position is the point that an answer is known to reflect. The answer includes everything that committed before lsn,
// and everything that had committed by the time at.
type position struct {
	lsn    pglogrepl.LSN
	epoch  string // of lsn
	offset event.Offset
	at     time.Time
	asOf   string // the moment that the view is as of; "" when it follows the source
	// written is only set for a Checkpointed projector: a search must see the writes up to this offset.
	written event.Offset
}

// PositionHeaders are the headers of every answer from a view.
type PositionHeaders struct {
	Position  string `header:"Lanternist-Position" doc:"The answer reflects at least every transaction that committed before this position. Usable as a token (after=)." example:"0/16B3748@7301234567890123456-1"`
	Offset    string `header:"Lanternist-Offset" doc:"The journal offset that the answer reflects at least."`
	Staleness string `header:"Lanternist-Staleness-Ms" doc:"How long ago, in milliseconds, the answer was known to reflect everything that the source had committed and sent." example:"4"`
	AsOf      string `header:"Lanternist-As-Of" doc:"The moment that was requested, if the answer is as of a moment." example:"2026-01-31T12:00:00Z"`
}

// token returns the position as clients send it in after=.
func (p position) token() string { return route.Token{LSN: p.lsn, Epoch: p.epoch}.String() }

func (p position) headers() PositionHeaders {
	return PositionHeaders{
		Position:  p.token(),
		Offset:    strconv.FormatUint(uint64(p.offset), 10),
		Staleness: strconv.FormatInt(max(0, time.Since(p.at).Milliseconds()), 10),
		AsOf:      p.asOf,
	}
}

// problem returns a problem with the headers of the position.
func (p position) problem(code route.Code, format string, args ...any) *route.Problem {
	return p.addTo(route.NewProblem(code, format, args...))
}

// addTo adds the headers of the position to a problem.
func (p position) addTo(refusal *route.Problem) *route.Problem {
	h, to := p.headers(), refusal.GetHeaders()
	to.Set("Lanternist-Position", h.Position)
	to.Set("Lanternist-Offset", h.Offset)
	to.Set("Lanternist-Staleness-Ms", h.Staleness)
	if h.AsOf != "" {
		to.Set("Lanternist-As-Of", h.AsOf)
	}
	return refusal
}
