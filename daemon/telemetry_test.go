package daemon

import (
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/store/journal"
)

func TestEnvironmentTurnsTracesOn(t *testing.T) {
	for _, name := range []string{"OTEL_SDK_DISABLED", "OTEL_TRACES_EXPORTER", "OTEL_EXPORTER_OTLP_PROTOCOL", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"} {
		t.Setenv(name, "")
	}
	h := &host{Host: &kind.Host{Config: &config.Config{}, Stores: &stores.Stores{Journal: &journal.Journal{}}, Logger: Quiet}}
	for endpoint, want := range map[string]bool{"": false, "http://collector.invalid": true} { // a tracer sends nothing until it runs
		t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint)
		if on := newTracer(h) != nil; on != want {
			t.Errorf("with the endpoint %q, traces are on: %t, want %t", endpoint, on, want)
		}
	}
}
