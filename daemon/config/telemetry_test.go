package config

import (
	"strings"
	"testing"
)

func parseTraces(section string) (*Config, error) {
	return Parse("lanternist.yaml", []byte(minimal+"telemetry: {traces: "+section+"}\n"),
		lookup(map[string]string{"DATABASE_URL": "postgres://h/db", "KEY": "hunter2", "LINES": "a\nb"}))
}

func TestTraces(t *testing.T) {
	for given, want := range map[string]string{
		"http://c:4318": "http://c:4318/v1/traces", "http://c/": "http://c/v1/traces", "https://c/otlp/spans": "https://c/otlp/spans",
	} {
		c, err := parseTraces(`{url: "` + given + `", headers: {Authorization: "Bearer ${KEY}"}}`)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Telemetry.Traces; got.Endpoint() != want || got.Service != "lanternist" || got.Headers["Authorization"].Reveal() != "Bearer hunter2" {
			t.Errorf("%s: %s, %+v", given, got.Endpoint(), got)
		}
		if text, err := c.Masked(); err != nil || strings.Contains(string(text), "hunter2") {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

func TestTracesWithEndpointOfTheEnvironment(t *testing.T) {
	c, err := Parse("lanternist.yaml", []byte(minimal+"telemetry: {traces: {attributes: {cloud.region: eu}}}\n"),
		lookup(map[string]string{"DATABASE_URL": "postgres://h/db", "OTEL_EXPORTER_OTLP_ENDPOINT": "http://c"}))
	if err != nil || c.Telemetry.Traces.Attributes["cloud.region"] != "eu" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestTracesAreOffByDefault(t *testing.T) {
	c, err := parseTraces("{}")
	if err != nil {
		t.Fatal(err)
	}
	if text, err := c.Masked(); err != nil || strings.Contains(string(text), "telemetry") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestTracesWithInvalidSettings(t *testing.T) {
	for section, want := range map[string]string{
		`{service: shop}`:                                  "telemetry.traces.url is",
		`{attributes: {zone: eu}}`:                         "telemetry.traces.url is",
		`{url: "http://c", attributes: {service.name: a}}`: "set telemetry.traces.service",
		`{url: "grpc://c:4317"}`:                           "must be http:// or https://",
		`{url: "http://:4318"}`:                            "must be http:// or https://",
		`{url: "http://c", headers: {Key: plain}}`:         "secret in clear text",
		`{url: "http://c", headers: {"a b": "${KEY}"}}`:    "not a header name",
		`{url: "http://c", headers: {Key: "${LINES}"}}`:    "line break",
	} {
		if _, err := parseTraces(section); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "yaml:5:") {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
}
