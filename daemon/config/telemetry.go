package config

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Telemetry configures what the daemon sends to monitoring systems.
type Telemetry struct {
	// Traces configures OpenTelemetry traces. Default: none are recorded.
	Traces Traces `yaml:"traces,omitempty"`
}

// Traces configures the export of OpenTelemetry traces.
type Traces struct {
	// URL of an OTLP/HTTP receiver that accepts JSON. Without a path, /v1/traces is used. Default: the endpoint of
	// the OTEL_* variables; without one, traces are off.
	URL Secret `yaml:"url,omitempty"`
	// Headers are added to each request, for example Authorization. Default none.
	Headers map[string]Secret `yaml:"headers,omitempty"`
	// Service is the service.name of all spans. Default lanternist.
	Service string `yaml:"service,omitempty"`
	// Attributes are added to the resource of all spans, for example deployment.environment.name. Default none.
	Attributes map[string]string `yaml:"attributes,omitempty"`
}

// Endpoint returns the URL with its path. It must not be printed.
func (t Traces) Endpoint() string {
	u, err := url.Parse(t.URL.Reveal())
	if err != nil || strings.Trim(u.Path, "/") != "" {
		return t.URL.Reveal()
	}
	u.Path = "/v1/traces"
	return u.String()
}

func (t *Telemetry) setDefaults() {
	if !t.Traces.URL.IsZero() && t.Traces.Service == "" {
		t.Traces.Service = "lanternist"
	}
}

var traceHeaderName = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)

// hasTraceEndpoint reports whether the environment names a receiver of traces.
func (p *parser) hasTraceEndpoint() bool {
	if p.env == nil {
		return false
	}
	general, _ := p.env("OTEL_EXPORTER_OTLP_ENDPOINT")
	own, _ := p.env("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")
	return general != "" || own != ""
}

func (p *parser) validateTelemetry(c *Config) {
	const urlPath, example = "telemetry.traces.url", "an OTLP/HTTP receiver, for example http://collector:4318"
	t := c.Telemetry.Traces
	if t.URL.IsZero() {
		if (t.Service != "" || len(t.Headers) > 0 || len(t.Attributes) > 0) && !p.hasTraceEndpoint() && !p.mayBeUnknown(urlPath) {
			p.missing(urlPath, example)
		}
	} else if u, err := url.Parse(t.URL.Reveal()); err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		p.add(p.line(urlPath), "%s must be http:// or https:// and the host of %s", urlPath, example)
	}
	if _, set := t.Attributes["service.name"]; set {
		p.add(p.line("telemetry.traces.attributes.service.name"), "telemetry.traces.attributes has service.name; set telemetry.traces.service instead")
	}
	for _, name := range slices.Sorted(maps.Keys(t.Headers)) {
		path := "telemetry.traces.headers." + name
		if !traceHeaderName.MatchString(name) {
			p.add(p.line(path), "telemetry.traces.headers: %q is not a header name; use letters, digits and hyphens", name)
		} else if strings.ContainsFunc(t.Headers[name].Reveal(), unicode.IsControl) {
			p.add(p.line(path), "%s has a line break or another control character; remove it", path)
		}
	}
}
