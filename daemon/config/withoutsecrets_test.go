package config

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// loadWithoutSecrets loads a file in which each ? is a reference.
func loadWithoutSecrets(t *testing.T, text, reference string) (*Config, error) {
	t.Helper()
	t.Setenv("DATABASE_URL", "postgres://h/db")
	t.Setenv("LANTERNIST_TEST_EMPTY", "")
	file := filepath.Join(t.TempDir(), "l.yaml")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(text, "?", `"`+reference+`"`)), 0o600); err != nil {
		t.Fatal(err)
	}
	return LoadWithoutSecrets(file)
}

func TestLoadWithoutSecretsKeepsSections(t *testing.T) {
	const file = `source: {url: "${DATABASE_URL}", tables: [public.a], slot: ?, create: ?, spool: ?}
views: {files: [v.yaml], editable: ?}
journal: {url: ?, replicas: 3, retention: {age: ?}}
cluster: {node: ?, views: {a: ?}}
archive: {url: ?}
elasticsearch: {url: ?, password: ?, ca_file: ?}
redis: {url: ?}
postgres: {url: ?, schema: ?, connections: ?}
embedders: {e: {url: ?, model: ?, dimensions: 3, key: ?, ca_file: absent.pem}}
http: {listen: ?, token: ?, tls_cert: absent.pem, tls_key: ?, cors: [?]}
access:
  keys: {a: {sha256: [?, ?], scopes: [?], expires: ?}, b: {sha256: [?], claims: {tenant: ?}}}
  issuers: {a: {issuer: ?, audience: ?}, b: {issuer: ?, require: ?, secret: ?}, c: {issuer: c, audience: c, jwks: ?, claims: {id: ?}}}
projectors: {overrides: {a.search: {max_attempts: ?}, b.search: {backoff_first: ?, backoff_max: 1ms}}}
deadletters: {alert: {url: ?, secret: ?}}
privacy: {keys: {key: ?}}
events:
  store: {url: ?}
  processes: [p.yaml]
  audit: {index: ?}
  consumers: {a: {to: ?}, b: {to: {kafka: ?, timeout: ?, batch: ?, concurrency: ?}}, c: {to: {webhook: ?, secret: ?}}, d: {queue: {lease: ?}}}
processes: {services: {s: {url: ?, headers: {Authorization: ?}}}}
telemetry: {traces: {service: shop}}
log: {level: ?}
`
	for _, reference := range []string{"${LANTERNIST_TEST_UNSET}", "${LANTERNIST_TEST_EMPTY}", "${file:absent}", "a:${LANTERNIST_TEST_UNSET}"} {
		c, err := loadWithoutSecrets(t, file, reference)
		if err != nil {
			t.Fatalf("%s: %v", reference, err)
		}
		kind, _ := c.Events.Consumers["b"].To.Target()
		if c.Elasticsearch == nil || c.Redis == nil || c.Events.Store.URL.IsZero() || kind != "kafka" || c.Source.URL.Reveal() != "postgres://h/db" {
			t.Errorf("%s: read as\n%s", reference, shown(c, nil))
		}
	}
}

func TestLoadWithoutSecretsReportsMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"source: {url: ?}":                     "source.url: the environment has no",
		"source: {tables: [?]}":                "source.tables[0]: the environment has no",
		"views: [?]":                           "views[0]: the environment has no",
		"views: {files: [?]}":                  "views.files[0]: the environment has no",
		"events: {folds: [?]}":                 "events.folds[0]: the environment has no",
		"redis: {}":                            "redis.url is missing",
		"redis: {url: ?, prefx: a}":            "unknown setting",
		"redis: {url: '${A:=b}'}":              "supported form",
		"http: {token: plain}":                 "clear text",
		"http: {token: ?, cors: ['*']}":        "exclude each other",
		"http: {cors: [?, nowhere]}":           "not an origin",
		"http: {max_wait: ?, max_waiters: -1}": "at least 1",
		"journal: {url: ?, dir: a}":            "exclude each other",
	} {
		if _, err := loadWithoutSecrets(t, text, "${LANTERNIST_TEST_UNSET}"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestSettingOf(t *testing.T) {
	for text, want := range map[string]string{
		"log: {}":                                "views",
		"views: a.yaml\nevents: {consumers: {}}": "views",
		"views: [[a]]":                           "views[0]",
		"source: {slot: '${UNSET}', create: true}":           "source.slot",
		"mirror: {dir: a, dir: b}":                           "mirror.dir",
		"journal: {schema: a}":                               "journal.schema",
		"journal: {url: 'postgres://h', schema: public}":     "journal.schema",
		"journal: {url: 'postgres://h?sslmode=${UNSET:-}'}":  "journal.url",
		"events: {contracts: {dri: a}}":                      "events.contracts.dri",
		"events: {contracts: {strict: true}}":                "events.contracts.strict",
		"events: {contracts: {compatibility: a}}":            "events.contracts.compatibility",
		"environments: {a: {}, b: {events: {processes: p}}}": "events.processes",
	} {
		c, err := Parse("l.yaml", []byte(text), func(name string) (string, bool) {
			return map[string]string{environmentVariable: "a"}[name], name == environmentVariable
		})
		problems, _ := errors.AsType[Problems](err)
		problems = slices.DeleteFunc(problems, func(p Problem) bool { return c.SettingOf(p) != want })
		if len(problems) != 1 {
			t.Errorf("%s: %d problems with %s, want 1 of:\n%v", text, len(problems), want, err)
		}
	}
}
