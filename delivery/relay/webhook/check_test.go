package webhook

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

func TestCheck(t *testing.T) {
	var status atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodOptions || r.ContentLength > 0 {
			t.Errorf("%s with %d bytes was sent", r.Method, r.ContentLength)
		}
		if status.Load() == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Basic realm="hooks"`)
		}
		w.WriteHeader(int(status.Load()))
	}))
	target := open(t, server.URL+"/hooks")
	defer target.Close()
	for _, code := range []int{200, 204, 403, 404, 405, 500} {
		status.Store(int32(code))
		if err := target.Check(t.Context()); err != nil {
			t.Errorf("%d: %v", code, err)
		}
	}
	for code, want := range map[int]sink.ErrorClass{
		http.StatusUnauthorized: sink.Fatal, http.StatusPermanentRedirect: sink.Fatal, http.StatusGone: sink.Fatal, http.StatusBadGateway: sink.Transient,
	} {
		status.Store(int32(code))
		if err := target.Check(t.Context()); err == nil || sink.Class(err) != want {
			t.Errorf("%d: %v is %v, want %v", code, err, sink.Class(err), want)
		}
	}
	server.Close()
	if err := target.Check(t.Context()); err == nil || sink.Class(err) != sink.Transient {
		t.Errorf("no server: %v", err)
	}
}
