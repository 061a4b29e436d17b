package front

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// deadlineRecorder counts the read deadlines that reach a connection.
type deadlineRecorder struct {
	http.ResponseWriter
	deadlines int
}

func (r *deadlineRecorder) SetReadDeadline(time.Time) error {
	r.deadlines++
	return nil
}

// huma sets a read deadline for each operation with a body. On a node, the body has been read by then.
func TestAttemptSetsNoReadDeadline(t *testing.T) {
	client := &deadlineRecorder{ResponseWriter: httptest.NewRecorder()}
	if err := huma.SetReadDeadline(newAttempt(client, nil), time.Now()); err != nil || client.deadlines > 0 {
		t.Errorf("%d deadlines have reached the connection: %v", client.deadlines, err)
	}
}
