package engine

import (
	"context"
	"os"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/tracing"
)

// telemetryKind is the export of traces.
func telemetryKind() kind { return kind{open: openTelemetry} }

// newTracer returns the tracer of a deployment whose journal is open, or nil if traces are off.
func newTracer(h *host) *tracing.Tracer {
	traces := h.cfg.Telemetry.Traces
	headers := map[string]string{}
	for name, value := range traces.Headers {
		headers[name] = value.Reveal()
	}
	cfg := tracing.Config{
		Headers: headers, Service: traces.Service, Attributes: traces.Attributes, Version: h.version, Journal: h.Journal.Identity(),
	}
	if !traces.URL.IsZero() {
		cfg.URL = traces.Endpoint()
	}
	cfg, err := cfg.WithEnvironment(os.Getenv)
	if err != nil {
		h.log.Warn("variables of OpenTelemetry ignored", "error", err)
	}
	if cfg.URL == "" {
		return nil
	}
	return tracing.New(cfg, h.log)
}

// openTelemetry connects the tracer to the pump and the metrics. Projectors receive it when they are created.
func openTelemetry(_ context.Context, h *host) (service, error) {
	if h.tracer == nil {
		return service{}, nil
	}
	h.pump.OnJournaled(h.tracer.Journaled)
	return service{
		tasks:  []func(context.Context){h.tracer.Run},
		expose: func(parts *httpapi.Parts) error { return tracing.Register(parts.Metrics, h.tracer) },
	}, nil
}
