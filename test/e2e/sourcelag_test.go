//go:build linux

package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

func TestLagGrowsWhileTheSourceIsDown(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	proxy, source := faultproxy.ForURL(t, db.URL())
	in := installMemos(t, db, source, "")
	startMemos(in)
	const none = `lanternist_projector_lag_seconds{projector="memo.postgres",sink="postgres"} 0` + "\n"
	in.awaitAnswer("/metrics", http.StatusOK, none)
	check(t, proxy.Refuse())
	in.awaitAnswer("/metrics", http.StatusOK, "lanternist_source_connected 0")
	var s wire.Status
	check(t, in.get("/v1/status", &s))
	if lag, zero := s.Projectors[0].LagSeconds, strings.Contains(in.metrics(), none); lag == 0 || zero {
		t.Errorf("the status has a lag of %v; the metric is 0: %t", lag, zero)
	}
	check(t, proxy.Heal())
	in.awaitAnswer("/metrics", http.StatusOK, none)
}
