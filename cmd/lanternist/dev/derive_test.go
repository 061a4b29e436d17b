package dev

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

// production has the word "owned" in everything that a run must not use.
const production = `
source: {url: "postgres://db.example/shop", tables: [public.*], slot: owned, publication: owned, create: false}
journal: {url: "postgres://db.example/owned", schema: owned_state}
cluster: {node: owned, address: "http://127.0.0.1:8080"}
archive: {url: "s3://owned"}
mirror: {dir: owned}
control: {dir: owned}
postgres: {url: "postgres://db.example/shop", schema: owned}
elasticsearch: {url: "http://search.example", prefix: shop-}
redis: {url: "redis://cache.example", prefix: "shop:"}
http: {token: "${KEY}"}
privacy: {keys: {dir: owned, key: "${KEY}"}}
deadletters: {alert: {url: "https://owned.example", secret: "${KEY}"}}
telemetry: {traces: {url: "https://owned.example"}}
projectors: {overrides: {relay.owned: {max_attempts: 1}, process.owned: {max_attempts: 1}}}
events:
  store: {url: "postgres://db.example/shop"}
  audit: {index: owned}
  processes: [owned.yaml]
  consumers:
    owned: {to: "kafka://broker.example/orders"}
    work: {queue: {}}
views: [views/*.yaml]
`

func TestDeriveUsesNothingOfTheDeployment(t *testing.T) {
	user, err := config.Parse("lanternist.yaml", []byte(production), func(name string) (string, bool) {
		if name != "KEY" {
			return "", false
		}
		return strings.Repeat("ab", 32), true
	})
	if err != nil {
		t.Fatal(err)
	}
	text := func(c *config.Config) string {
		masked, err := c.Masked()
		if err != nil {
			t.Fatal(err)
		}
		return string(masked)
	}
	before := text(user)
	c, off := derive(user, "run", "/state", Options{})
	if strings.Contains(text(c), "owned") || *c.Redis.Prefix != "shop:run:" || c.Elasticsearch.Prefix != "shop-run-" || c.Events.Consumers["work"].Queue == nil {
		t.Errorf("derived:\n%s", text(c))
	}
	always := []string{"events.audit", "deadletters.alert", "telemetry"}
	if want := append([]string{"relay owned (needs --relays)", "processes (need --processes)"}, always...); !slices.Equal(off, want) {
		t.Errorf("off: %q, want %q", off, want)
	}
	c, off = derive(user, "run", "/state", Options{Relays: true, Processes: true})
	if !slices.Equal(off, always) || c.Events.Consumers["owned"].To == nil || len(c.Events.Processes) != 1 {
		t.Errorf("with relays and processes, %q are off in:\n%s", off, text(c))
	}
	if text(user) != before {
		t.Errorf("the user's configuration has changed:\n%s", text(user))
	}
}

func TestDeriveKnowsEverySection(t *testing.T) {
	known := strings.Fields(`Source Journal Cluster Archive Mirror Control Elasticsearch Redis Postgres Embedders HTTP Access Projectors
		DeadLetters Privacy Snapshot Events Processes Telemetry Log Views Store Contracts Consumers Outbox Audit Rules Folds`)
	for _, section := range []reflect.Type{reflect.TypeFor[config.Config](), reflect.TypeFor[config.Events]()} {
		for f := range section.Fields() {
			if f.IsExported() && f.Tag.Get("yaml") != "-" && !slices.Contains(known, f.Name) {
				t.Errorf("%s is new: make derive replace what a deployment owns in it, and list it here", f.Name)
			}
		}
	}
}
