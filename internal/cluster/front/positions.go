package front

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
)

const positionsPath = InternalPath + "positions"

// positionsBody is what a node's projectors have reached.
type positionsBody struct {
	Leading    bool                `json:"leading"` // it answers as the leader
	Projectors map[string]position `json:"projectors"`
}

// position is an httpapi.Position with an age instead of a time, because the clocks of nodes differ.
type position struct {
	Generation int            `json:"generation"`
	Offset     event.Offset   `json:"offset"`
	LSN        pglogrepl.LSN  `json:"lsn"`
	Age        time.Duration  `json:"age_ns"`
	CurrentAge *time.Duration `json:"current_age_ns,omitempty"` // of httpapi.Position.Current, if that is known
	Withholds  bool           `json:"withholds,omitempty"`
}

func (f *Front) servePositions(w http.ResponseWriter, _ *http.Request) {
	s := f.state.Load()
	body := positionsBody{Leading: s.leads(), Projectors: map[string]position{}}
	if s.local != nil {
		for name, p := range s.local.Positions() {
			sent := position{Generation: p.Generation, Offset: p.Offset, LSN: p.LSN, Age: max(0, time.Since(p.Time)), Withholds: p.Withholds}
			if !p.Current.IsZero() {
				sent.CurrentAge = new(time.Since(p.Current))
			}
			body.Projectors[name] = sent
		}
	}
	writeJSON(w, body)
}

// Positions returns what the projectors of all views have reached, by their names. It leaves out nodes that do not
// answer.
func (f *Front) Positions(ctx context.Context) map[string]httpapi.Position {
	asked, all := time.Now(), map[string]httpapi.Position{}
	for _, answer := range f.ask(ctx, positionsPath, func(holder) bool { return true }) {
		var body positionsBody
		err := answer.Err
		if err == nil {
			err = json.Unmarshal(answer.Body, &body)
		}
		if err != nil {
			f.log.Debug("positions not read", "node", answer.Node, "error", err)
			continue
		}
		for name, p := range body.Projectors {
			got := httpapi.Position{Generation: p.Generation, Offset: p.Offset, LSN: p.LSN, Time: asked.Add(-p.Age), Withholds: p.Withholds}
			if p.CurrentAge != nil {
				got.Current = asked.Add(-*p.CurrentAge)
			}
			all[name] = got
		}
	}
	return all
}

// writeJSON answers with a value. It ignores write errors: the client may have disconnected.
func writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body)
}
