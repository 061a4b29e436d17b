package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

const sseContentType = "text/event-stream"

// sseResponses describes the answer of an operation that sends server-sent events.
func sseResponses(description string) map[string]*huma.Response {
	return map[string]*huma.Response{"200": {
		Description: description, Content: map[string]*huma.MediaType{sseContentType: {Schema: &huma.Schema{Type: huma.TypeString}}},
	}}
}

// sseWriter sends server-sent events to one client. Its user appends blocks to buf, and calls flush.
type sseWriter struct {
	out     io.Writer
	control writeControl
	stall   time.Duration
	buf     []byte
}

// writeControl is what an sseWriter needs of an *http.ResponseController.
type writeControl interface {
	SetWriteDeadline(time.Time) error
	Flush() error
}

// newSSEWriter sets the headers of a stream.
func newSSEWriter(ctx huma.Context, cfg *Config) sseWriter {
	ctx.SetHeader("Content-Type", sseContentType)
	ctx.SetHeader("Cache-Control", "no-store")
	ctx.SetHeader("X-Accel-Buffering", "no") // nginx would hold events back
	_, out := humago.Unwrap(ctx)
	return sseWriter{out: out, control: http.NewResponseController(out), stall: cfg.StreamStall}
}

// flush sends what was written. A client that does not read it in time is disconnected. It can resume after its last
// id.
func (w *sseWriter) flush() error {
	if err := w.control.SetWriteDeadline(time.Now().Add(w.stall)); err != nil {
		return fmt.Errorf("bound a write: %w", err)
	}
	_, err := w.out.Write(w.buf)
	if w.buf = w.buf[:0]; err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	if err := w.control.Flush(); err != nil {
		return fmt.Errorf("send events: %w", err)
	}
	return nil
}

// problemEvent precedes a problem document in a stream.
const problemEvent = "event: problem\ndata: "

// sendProblem sends the reason why the stream ends.
func (w *sseWriter) sendProblem(p *Problem) error {
	text, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("encode a problem: %w", err)
	}
	w.buf = fmt.Appendf(w.buf, "%s%s\n\n", problemEvent, text)
	return w.flush()
}

// oneLine puts JSON on one line, because the data of a block ends with its line. JSON has line ends only between
// tokens.
func oneLine(text []byte) {
	for i, c := range text {
		if c == '\n' || c == '\r' {
			text[i] = ' '
		}
	}
}
