package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretIsReadAgain(t *testing.T) {
	dir := t.TempDir()
	store := func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "password"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	store("old\n")
	c, err := Parse(filepath.Join(dir, "lanternist.yaml"), []byte("views: [a.yaml]\nsource:\n  url: postgres://${USER}:${file:password}@db/shop\n  tables: [public.a]\n"),
		func(string) (string, bool) { return "app", true })
	if err != nil {
		t.Fatal(err)
	}
	const old = "postgres://app:old@db/shop"
	for _, text := range []string{"\n", "hunter/2@x"} {
		store(text)
		if changed, err := c.Source.URL.Renewable().Renew(old); changed || err == nil || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%q: changed %v, error %v", text, changed, err)
		}
	}
	store("new\r\n")
	if text := c.Source.URL.Renewable().Text(); text != old {
		t.Errorf("before a refusal: %s", text)
	}
	if changed, err := c.Source.URL.Renewable().Renew(old); !changed || err != nil {
		t.Fatalf("changed %v, error %v", changed, err)
	}
	if text := c.Source.URL.Renewable().Text(); text != "postgres://app:new@db/shop" || c.Source.URL.Reveal() != old {
		t.Errorf("renewed %s, loaded %s", text, c.Source.URL.Reveal())
	}
}

func TestRenewedLogins(t *testing.T) {
	file := filepath.Join(t.TempDir(), "url")
	load := func(url string) *Config {
		if err := os.WriteFile(file, []byte(url), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Parse("lanternist.yaml", []byte("views: [a.yaml]\nsource: {url: '${file:"+file+"}', tables: [public.a]}\n"), os.LookupEnv)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	running := load("postgres://a:1@db/shop")
	for url, want := range map[string]string{
		"postgres://a:2@db/shop": "source.url", "postgres://b:2@db/shop": "source.url",
		"postgres://a:2@other/shop": "", "postgres://a:2@db/shop?sslmode=require": "",
	} {
		if got := strings.Join(running.RenewedLogins(load(url)), " "); got != want {
			t.Errorf("%s: %q, want %q", url, got, want)
		}
	}
}
