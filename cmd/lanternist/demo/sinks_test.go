package demo

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestRefusedSectionIsRemoved(t *testing.T) {
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	if err := os.WriteFile(file, []byte("source: {url: 'postgres://h/db', tables: [public.t]}\nviews: [views/*.yaml]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	refusal := errors.New("not a Redis URL")
	apply := func() error {
		cfg, err := config.Load(file)
		if err == nil && cfg.Redis != nil {
			return refusal
		}
		return err
	}
	if err := addSection(file, "redis", "none", apply); !errors.Is(err, refusal) {
		t.Fatalf("Redis: %v", err)
	}
	if err := addSection(file, "elasticsearch", "http://localhost:9200", apply); err != nil {
		t.Fatalf("Elasticsearch: %v", err)
	}
	if cfg, err := config.Load(file); err != nil || cfg.Elasticsearch == nil {
		t.Errorf("the configuration lacks Elasticsearch: %v", err)
	}
}
