package config

import (
	"slices"
	"strings"
	"testing"
)

// withEndpoints returns a configuration in which every HTTP endpoint has the URL.
func withEndpoints(t *testing.T, url string) *Config {
	t.Helper()
	c, err := Parse("lanternist.yaml", []byte(`
source: {url: postgres://db/shop, tables: [public.orders]}
views: [views/*.yaml]
events:
  consumers:
    long: {to: {webhook: "${HOOK}"}}
    short: {to: "${HOOK}"}
processes: {services: {pay: {url: "${SERVICE}"}}}
telemetry: {traces: {url: "${HOOK}"}}
`), func(name string) (string, bool) {
		if name == "SERVICE" {
			base, _, _ := strings.Cut(url, "?")
			return base, true
		}
		return url, true
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestEndpointsShowOnlySchemeAndHost(t *testing.T) {
	const url = "https://hooks.example/drop/SECRET1?token=T&sig=SECRET2&code=SECRET3"
	c := withEndpoints(t, url)
	text, err := c.Masked()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), "SECRET") || strings.Count(string(text), "https://hooks.example/****") != 4 {
		t.Errorf("want four URLs without path and query:\n%s", text)
	}
	if _, got := c.Events.Consumers["long"].To.Target(); got != url {
		t.Errorf("masking has changed the URL in force to %s", got)
	}
}

func TestHiddenChanges(t *testing.T) {
	running := withEndpoints(t, "https://hooks.example/a")
	for url, want := range map[string][]string{
		"https://hooks.example/a": nil,
		"https://other.example/b": nil, // Settings shows this change
		"https://hooks.example/b": {"events.consumers.long.to.webhook", "events.consumers.short.to.webhook", "processes.services.pay.url", "telemetry.traces.url"},
	} {
		changed, err := running.HiddenChanges(withEndpoints(t, url))
		var names []string
		for _, s := range changed {
			names = append(names, s.Name)
		}
		if slices.Sort(names); err != nil || !slices.Equal(names, want) {
			t.Errorf("%s changes %v, want %v; error %v", url, names, want, err)
		}
	}
}
