package front

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
)

const (
	positionsPath = InternalPath + "positions"
	reportsPath   = InternalPath + "reports"
)

// positionsBody is what a node's projectors have reached.
type positionsBody struct {
	Leading    bool                `json:"leading"` // it answers as the leader
	Projectors map[string]position `json:"projectors"`
}

// position is an reads.Position with an age instead of a time, because the clocks of nodes differ.
type position struct {
	Generation int            `json:"generation"`
	Offset     event.Offset   `json:"offset"`
	LSN        pglogrepl.LSN  `json:"lsn"`
	Age        time.Duration  `json:"age_ns"`
	CurrentAge *time.Duration `json:"current_age_ns,omitempty"` // of reads.Position.Current, if that is known
	Withholds  bool           `json:"withholds,omitempty"`
}

func encodePositions(all map[string]reads.Position) map[string]position {
	encoded := map[string]position{}
	for name, p := range all {
		sent := position{Generation: p.Generation, Offset: p.Offset, LSN: p.LSN, Age: max(0, time.Since(p.Time)), Withholds: p.Withholds}
		if !p.Current.IsZero() {
			sent.CurrentAge = new(time.Since(p.Current))
		}
		encoded[name] = sent
	}
	return encoded
}

func (f *Front) servePositions(w http.ResponseWriter, _ *http.Request) {
	s := f.state.Load()
	var own map[string]reads.Position
	if s.local != nil {
		own = s.local.Reads().Positions()
	}
	writeJSON(w, positionsBody{Leading: s.leads(), Projectors: encodePositions(own)})
}

func (f *Front) serveReports(w http.ResponseWriter, _ *http.Request) {
	var reports map[string]reads.Position
	if reader := f.state.Load().reader; reader != nil {
		reports = reader.Reports()
	}
	writeJSON(w, positionsBody{Projectors: encodePositions(reports)})
}

// Positions returns what the projectors of all views have reached, by their names. It leaves out nodes that do not
// answer.
func (f *Front) Positions(ctx context.Context) map[string]reads.Position {
	return f.askPositions(ctx, positionsPath, hasDuty)
}

// Reports returns the positions that holders have last reported to the other nodes.
func (f *Front) Reports(ctx context.Context) map[string]reads.Position {
	return f.askPositions(ctx, reportsPath, func(h holder, _ []string) bool { return h.alive && !h.self })
}

// askPositions returns the newest position of each projector among the answers of the chosen nodes.
func (f *Front) askPositions(ctx context.Context, path string, chosen func(holder, []string) bool) map[string]reads.Position {
	asked, all := time.Now(), map[string]reads.Position{}
	for _, answer := range f.ask(ctx, path, chosen) {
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
			got := reads.Position{Generation: p.Generation, Offset: p.Offset, LSN: p.LSN, Time: asked.Add(-p.Age), Withholds: p.Withholds}
			if p.CurrentAge != nil {
				got.Current = asked.Add(-*p.CurrentAge)
			}
			if !got.Time.Before(all[name].Time) {
				all[name] = got
			}
		}
	}
	return all
}

// writeJSON answers with a value. It ignores write errors: the client may have disconnected.
func writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body)
}
