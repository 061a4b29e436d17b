package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEmptyReferenceWeakensNothing(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "blank"), []byte(" \n"), 0o600); err != nil {
		t.Fatal(err)
	}
	env := func(name string) (string, bool) {
		value, ok := map[string]string{"E": "", "SET": strings.Repeat("ab", 32)}[name]
		return value, ok
	}
	const (
		source = "source: {url: \"postgres://localhost/db\", tables: [public.t]}\nviews: [v.yaml]\n"
		key    = `access: {keys: {k: {sha256: ["${SET}"], scopes: [admin]`
		issuer = `access: {issuers: {i: {issuer: login, secret: "${SET}", `
		hook   = `events: {consumers: {c: {types: [t.created], to: {webhook: "https://hook.example", `
	)
	for section, want := range map[string]string{
		`http: {token: "${E}"}`:                                       ":3: http.token: ${E} is empty",
		`http: {token: "${file:blank}"}`:                              "http.token: ${file:blank} is empty",
		`http: {token: ["${SET}"]}`:                                   "want a single value",
		`http: {token: "api-${E}"}`:                                   "no secret part",
		`http: {tls_cert: "${E}", tls_key: "${E}"}`:                   "would not use TLS",
		key + `, expires: "${E}"}}}`:                                  "expires is empty",
		issuer + `audience: "${E}", require: "true"}}}`:               "audience is empty",
		issuer + `audience: api, require: "${E}"}}}`:                  "require is empty",
		hook + `secret: "${E}"}}}}`:                                   "would not be signed",
		`postgres: {url: "postgres://localhost/${SET}?sslmode=${E}"}`: "might not use TLS",

		`http: {token: "", prefix: "${E}"}`:                                           "",
		key + "}}}\nhttp: {token: \"${E}\"}":                                          "",
		hook + `secret: "${SET} ${E}"}}}}`:                                            "",
		`elasticsearch: {url: "http://localhost", password: "${E}", ca_file: "${E}"}`: "",
	} {
		if !strings.Contains(section, "url:") {
			section += "\nredis: {url: \"redis://localhost\"}"
		}
		_, err := Parse(filepath.Join(dir, "lanternist.yaml"), []byte(source+section), env)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
	}
}

func TestEmptyAuthorityGetsAWarning(t *testing.T) {
	const (
		head    = "source: {url: \"postgres://localhost/db\", tables: [public.t]}\nviews: [v.yaml]\npostgres: {url: \"postgres://localhost/db\"}\n"
		cluster = "\njournal: {url: \"postgres://localhost/db\"}\nhttp: {tls_cert: a.crt, tls_key: a.key}"
	)
	for section, setting := range map[string]string{
		`redis: {url: "rediss://localhost", ca_file: "${E}"}`:            "redis.ca_file",
		`elasticsearch: {url: "https://localhost", ca_file: "${E}"}`:     "elasticsearch.ca_file",
		`elasticsearch: {url: "https://localhost", fingerprint: "${E}"}`: "elasticsearch.fingerprint",
		`cluster: {node: a, ca_file: "${E}"}` + cluster:                  "cluster.ca_file",

		`redis: {url: "redis://localhost", ca_file: "${E}"}`:        "",
		`redis: {url: "rediss://localhost", ca_file: "ca${E}.pem"}`: "",
	} {
		cfg, err := Parse("lanternist.yaml", []byte(head+section), func(string) (string, bool) { return "", true })
		if err != nil {
			t.Errorf("%s: %v", section, err)
			continue
		}
		got := cfg.Warnings()
		if len(got) != min(1, len(setting)) || setting != "" && !strings.Contains(got.Error(), ":4: "+setting+": ${E} is empty") {
			t.Errorf("%s: the warnings are %v", section, got)
		}
	}
}
