package daemon

import (
	"context"
	"os"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/tracing"
)

// telemetryKind is the export of traces.
func telemetryKind() kindEntry { return kindEntry{open: openTelemetry} }

// newTracer returns the tracer of a deployment whose journal is open, or nil if traces are off.
func newTracer(h *host) *tracing.Tracer {
	traces := h.Config.Telemetry.Traces
	headers, renewable := map[string]string{}, map[string]*secret.Value{}
	for name, value := range traces.Headers {
		headers[name], renewable[name] = value.Reveal(), value.Renewable()
	}
	cfg := tracing.Config{
		RenewableURL: traces.URL.Renewable(), RenewableHeaders: renewable,
		Headers: headers, Service: traces.Service, Attributes: traces.Attributes, Version: h.version, Journal: h.Journal.Identity(),
	}
	if !traces.URL.IsZero() {
		cfg.URL = traces.Endpoint()
	}
	cfg, err := cfg.WithEnvironment(os.Getenv)
	if err != nil {
		h.Logger.Warn("variables of OpenTelemetry ignored", "error", err)
	}
	if cfg.URL == "" {
		return nil
	}
	return tracing.New(cfg, h.Logger)
}

// openTelemetry connects the tracer to the pump and the metrics. Projectors receive it when they are created.
func openTelemetry(_ context.Context, h *host) (kind.Service, error) {
	if h.tracer == nil {
		return kind.Service{}, nil
	}
	h.pump.OnJournaled(h.tracer.Journaled)
	return kind.Service{
		Tasks:  []func(context.Context){h.tracer.Run},
		Expose: func(parts *httpapi.Parts) error { return tracing.Register(parts.Metrics, h.tracer) },
	}, nil
}
