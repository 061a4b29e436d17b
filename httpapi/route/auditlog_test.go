package route

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/test/accesstest"
)

func TestAuditOfFloodsAndPanics(t *testing.T) {
	var log accesstest.Log
	audit := newAuditLog(log.Logger(slog.LevelError))
	audit.refusals = rate.NewLimiter(0, 2)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/"+strings.Repeat("x", 30_000), nil)
	for range 5 {
		audit.refused(r, "GET", 401, "no credential")
	}
	audit.refusals = rate.NewLimiter(0, 1)
	audit.refused(r, "GET", 401, "no credential")
	if got := log.Take(); strings.Count(got, "phase=refused") != 3 || !strings.HasSuffix(got, "omitted=3") || len(got) > 3000 {
		t.Errorf("records of 6 refusals: %.4000s", got)
	}
	defer func() {
		if cause, got := recover(), log.Take(); cause != "bug" || !regexp.MustCompile(`phase=end .* status=500$`).MatchString(got) {
			t.Errorf("after the panic %v: %s", cause, got)
		}
	}()
	audit.serve(httptest.NewRecorder(), r, true, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("bug") }))
}
