package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/examples/shop"
)

// TestComposeFile loads compose.yaml as Docker Compose would, and the configuration that it mounts.
func TestComposeFile(t *testing.T) {
	const password = "p@ss/w:rd#?%"
	env := []string{"POSTGRES_PASSWORD=" + password, "LANTERNIST_TOKEN=t"}
	options, err := cli.NewProjectOptions([]string{"../../compose.yaml"}, cli.WithEnv(env), cli.WithInterpolation(true), cli.WithResolvedPaths(true))
	if err != nil {
		t.Fatal(err)
	}
	project, err := options.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"postgres", "elasticsearch", "redis", "lanternist"} {
		s, err := project.GetService(name)
		if err != nil {
			t.Fatal(err)
		}
		if s.HealthCheck == nil || len(s.HealthCheck.Test) == 0 {
			t.Errorf("%s has no health check", name)
		}
		if s.Image == "" && s.Build == nil {
			t.Errorf("%s has neither image nor build", name)
		}
		if s.Restart != "unless-stopped" {
			t.Errorf("%s does not start after a reboot", name)
		}
		if s.Build != nil && s.PullPolicy != "build" {
			t.Errorf("%s keeps an outdated image", name)
		}
		if name != "lanternist" && len(s.Volumes) == 0 {
			t.Errorf("%s keeps nothing", name)
		}
	}
	if s, _ := project.GetService("postgres"); !slices.Contains(s.Command, "wal_level=logical") {
		t.Error("Postgres does not log what is needed")
	}
	s, _ := project.GetService("lanternist")
	if s.StopGracePeriod == nil || time.Duration(*s.StopGracePeriod) < time.Minute {
		t.Errorf("lanternist is killed after %v; an orderly stop may take a minute", s.StopGracePeriod)
	}
	// `docker compose exec` finds the configuration, and the daemon sees a file that was replaced.
	folder := s.Volumes[len(s.Volumes)-1]
	file, mounted := strings.CutPrefix(*s.Environment["LANTERNIST_CONFIG"], folder.Target+"/")
	if _, err := os.Stat(filepath.Join(folder.Source, file)); err != nil || !mounted {
		t.Errorf("the configuration is not in a mounted folder: %v", err)
	}
	for _, name := range []string{"DATABASE_URL", "PGPASSWORD"} {
		t.Setenv(name, *s.Environment[name])
	}
	conn, err := pgx.ParseConfig(os.Getenv("DATABASE_URL"))
	if err != nil || conn.Password != password || conn.Host != "postgres" {
		t.Errorf("a password with special characters does not reach Postgres: %v", err)
	}
}

// TestComposeConfiguration checks that the mounted configuration is valid and covers the whole shop.
func TestComposeConfiguration(t *testing.T) {
	env := map[string]string{"DATABASE_URL": "postgres://h/shop", "LANTERNIST_TOKEN": "t"}
	data := readFile(t, "../../examples/shop/compose/lanternist.yaml")
	cfg, err := config.Parse("../../examples/shop/compose/lanternist.yaml", data, func(name string) (string, bool) {
		v, ok := env[name]
		return v, ok
	})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(cfg.Source.Tables, shop.Tables()) {
		t.Errorf("tables = %v", cfg.Source.Tables)
	}
	defs, err := daemon.ParseViews(cfg)
	if err != nil || len(defs) != len(shop.Views()) {
		t.Errorf("%d views, want %d: %v", len(defs), len(shop.Views()), err)
	}
	types, err := events.LoadContracts(cfg)
	if err != nil || !types.Has("order.placed") {
		t.Errorf("event types: %v", err)
	}
	if err := events.Check(cfg, types, nil); err != nil || len(cfg.Events.Rules) == 0 {
		t.Errorf("%d files of rules: %v", len(cfg.Events.Rules), err)
	}
}

func TestStarterConfigurationIsValid(t *testing.T) {
	for name, c := range map[string]struct {
		init  initCmd
		sinks sinks.Names
	}{
		"nothing is named":       {initCmd{}, sinks.Names{sinks.Postgres}},
		"Elasticsearch is named": {initCmd{Elasticsearch: "http://es:9200"}, sinks.Names{sinks.Postgres, sinks.Search}},
		"both are named":         {initCmd{Elasticsearch: "http://es:9200", Redis: "redis://r"}, sinks.Names{sinks.Cache, sinks.Search}},
	} {
		text := c.init.configuration(&starterSource{database: "Mein Laden"}, defaultListen)
		text = []byte(strings.Replace(string(text), "  tables:\n", "  tables:\n    - public.orders\n", 1))
		cfg, err := config.Parse("lanternist.yaml", text, func(string) (string, bool) { return "postgres://h/db", true })
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := sinks.Configured(cfg); !slices.Equal(got, c.sinks) {
			t.Errorf("%s: sinks %v, want %v", name, got, c.sinks)
		}
	}
}
