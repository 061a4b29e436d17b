package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

func parseBeside(file, section string) (*Config, error) {
	const source = "source: {url: \"postgres://localhost/db\", tables: [public.t]}\nviews: [v.yaml]\nredis: {url: \"redis://localhost\"}\n"
	return Parse(filepath.Join(filepath.Dir(file), "lanternist.yaml"), []byte(source+section), func(name string) (string, bool) {
		return map[string]string{"SET": strings.Repeat("ab", 32)}[name], true
	})
}

func TestCAFilesOfServices(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	for at, section := range map[string]string{
		"access.issuers.i":     `access: {issuers: {i: {issuer: "%s://localhost", audience: api, ca_file: %q}}}`,
		"embedders.e":          `embedders: {e: {url: "%s://localhost", model: m, dimensions: 2, ca_file: %q}}`,
		"processes.services.s": `processes: {services: {s: {url: "%s://localhost", ca_file: %q}}}`,
	} {
		for _, c := range []struct{ scheme, file, want string }{
			{"https", "cert.pem", ""}, {"https", ca.File, ""}, {"http", "${EMPTY}", ""},
			{"https", "missing.pem", ": open"}, {"https", "key.pem", ": no certificate"},
			{"https", "${EMPTY}", ""}, {"https", "missing${EMPTY}.pem", ": open"}, {"http", "cert.pem", " has no effect"},
		} {
			cfg, err := parseBeside(ca.File, fmt.Sprintf(section, c.scheme, c.file))
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), ":4: "+at+".ca_file"+c.want) {
				t.Fatalf("%s, %+v: got %v", at, c, err)
			}
			warns := strings.Contains(cfg.Warnings().Error(), ":4: "+at+".ca_file: ${EMPTY} is empty")
			if warns != (c.scheme == "https" && c.file == "${EMPTY}") {
				t.Errorf("%s, %+v: the warnings are %v", at, c, cfg.Warnings())
			}
			if _, issuers, _ := cfg.Access.Resolve(); len(issuers) > 0 && c.file == "cert.pem" && issuers[0].CAFile != ca.File {
				t.Errorf("the issuer has the file %s, want %s", issuers[0].CAFile, ca.File)
			}
		}
	}
	_, err := parseBeside(ca.File, `access: {issuers: {i: {issuer: i, audience: api, secret: "${SET}", ca_file: cert.pem}}}`)
	if !strings.Contains(fmt.Sprint(err), "no effect with secret") {
		t.Errorf("an issuer with a secret: %v", err)
	}
}

func TestEmbedderEqual(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	load := func(key string) Embedder {
		writing := os.WriteFile(file, []byte(key), 0o600)
		cfg, err := parseBeside(file, `embedders: {e: {url: "http://localhost", model: m, dimensions: 2, key: "${file:key}"}}`)
		if err := errors.Join(writing, err); err != nil {
			t.Fatal(err)
		}
		return cfg.Embedders["e"]
	}
	if first := load("a"); !first.Equal(load("a")) || first.Equal(load("b")) {
		t.Error("embedders must be equal exactly if their keys are")
	}
}
