package httpapi

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/deadletter"
)

func TestLettersOfAReplacedGenerationAreNoProblem(t *testing.T) {
	var registry *prometheus.Registry
	w := newWorld(t, func(_ *route.Config, parts *Parts) { registry = parts.Metrics })
	must(t, deadletter.Register(registry, w.letters))
	for projector, generation := range map[string]int{"orders.search": 2, "orders.search-g1": 1, "relay.hook-g1": 0} {
		must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: projector, Generation: generation, DocumentID: "1", Offset: 1, Class: "permanent"}))
	}
	status := into[wire.Status](t, w.get("/v1/status").want(t, 200))
	if d := status.DeadLetters; len(d) != 2 || d[0].Projector != "orders.search" || d[1].Projector != "relay.hook-g1" {
		t.Errorf("dead letters: %+v", d)
	}
	if d := status.InactiveDeadLetters; len(d) != 1 || d[0].Projector != "orders.search-g1" || d[0].Generation != 1 {
		t.Errorf("inactive dead letters: %+v", d)
	}
	metrics := string(w.get("/metrics").want(t, 200).body)
	for projector, want := range map[string]bool{"orders.search": true, "orders.search-g1": false, "relay.hook-g1": true} {
		if got := strings.Contains(metrics, `lanternist_dead_letters{class="permanent",projector="`+projector+`"} 1`); got != want {
			t.Errorf("metrics have the letters of %s: %t, want %t", projector, got, want)
		}
	}
}
