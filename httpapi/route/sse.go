package route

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

// SSEResponses describes the answer of an operation that sends server-sent events.
func SSEResponses(description string) map[string]*huma.Response {
	return map[string]*huma.Response{"200": {
		Description: description, Content: map[string]*huma.MediaType{sseContentType: {Schema: &huma.Schema{Type: huma.TypeString}}},
	}}
}

// SSEWriter sends server-sent events to one client. Its user appends blocks to Buf, and calls Flush.
type SSEWriter struct {
	Out     io.Writer
	Control writeControl
	Stall   time.Duration
	Buf     []byte
}

// writeControl is what an SSEWriter needs of an *http.ResponseController.
type writeControl interface {
	SetWriteDeadline(time.Time) error
	Flush() error
}

// NewSSEWriter sets the headers of a stream.
func NewSSEWriter(ctx huma.Context, cfg *Config) SSEWriter {
	ctx.SetHeader("Content-Type", sseContentType)
	ctx.SetHeader("Cache-Control", "no-store")
	ctx.SetHeader("X-Accel-Buffering", "no") // nginx would hold events back
	_, out := humago.Unwrap(ctx)
	return SSEWriter{Out: out, Control: http.NewResponseController(out), Stall: cfg.StreamStall}
}

// Flush sends what was written. A client that does not read it in time is disconnected. It can resume after its last
// id.
func (w *SSEWriter) Flush() error {
	if err := w.Control.SetWriteDeadline(time.Now().Add(w.Stall)); err != nil {
		return fmt.Errorf("bound a write: %w", err)
	}
	_, err := w.Out.Write(w.Buf)
	if w.Buf = w.Buf[:0]; err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	if err := w.Control.Flush(); err != nil {
		return fmt.Errorf("send events: %w", err)
	}
	return nil
}

// ProblemEvent precedes a problem document in a stream.
const ProblemEvent = "event: problem\ndata: "

// SendProblem sends the reason why the stream ends.
func (w *SSEWriter) SendProblem(p *Problem) error {
	text, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("encode a problem: %w", err)
	}
	w.Buf = fmt.Appendf(w.Buf, "%s%s\n\n", ProblemEvent, text)
	return w.Flush()
}

// OneLine puts JSON on one line, because the data of a block ends with its line. JSON has line ends only between
// tokens.
func OneLine(text []byte) {
	for i, c := range text {
		if c == '\n' || c == '\r' {
			text[i] = ' '
		}
	}
}
