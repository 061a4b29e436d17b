package dev

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
)

// anyPort is an address for which the system chooses a free port.
const anyPort = "127.0.0.1:0"

// fixtureWait is the parameter wait of the clients' fixtures.
const fixtureWait = 10 * time.Second

// namePattern matches the names of runs. No pattern of source.tables matches a schema with such a name.
var namePattern = regexp.MustCompile(`^lanternist_dev_[0-9a-f]{16}$`)

func newName() string { return fmt.Sprintf("lanternist_dev_%016x", rand.Uint64()) }

// IsName reports whether a slot, publication or schema belongs to a run.
func IsName(name string) bool { return namePattern.MatchString(name) }

// withName returns a copy of a configuration with the names of a run in the source and the sinks. The configured
// prefixes stay in front, because the rights of a user may depend on them.
func withName(user *config.Config, name string) *config.Config {
	c := *user
	c.Source.Slot, c.Source.Publication, c.Cluster = name, name, nil
	if c.Postgres != nil {
		c.Postgres = new(*c.Postgres)
		c.Postgres.Schema = name
	}
	if c.Redis != nil {
		c.Redis = new(*c.Redis)
		c.Redis.Prefix = new(*c.Redis.Prefix + name + ":")
	}
	if c.Elasticsearch != nil {
		c.Elasticsearch = new(*c.Elasticsearch)
		c.Elasticsearch.Prefix += name + "-"
	}
	return &c
}

// derive returns the configuration of a session whose state is in dir, and the configured parts that are off.
func derive(user *config.Config, name, dir string, o Options) (c *config.Config, off []string) {
	c = withName(user, name)
	c.Journal = config.Journal{Dir: filepath.Join(dir, "journal"), Retention: c.Journal.Retention}
	c.Mirror.Dir, c.Control.Dir = filepath.Join(dir, "mirror"), filepath.Join(dir, "control")
	if c.Archive != nil {
		c.Archive = new(*c.Archive)
		c.Archive.URL = config.NewSecret((&url.URL{Scheme: "file", Path: filepath.Join(dir, "archive")}).String())
	}
	if c.Privacy != nil {
		c.Privacy = new(*c.Privacy)
		c.Privacy.Keys.Dir = filepath.Join(dir, "keys")
	}
	c.Source.Create, c.Source.OnGap, c.Views.AutoRebuild = new(true), "exit", new(true)
	c.Source.Spool = 0 // a reader with a spool may have to connect again, which ends a temporary slot
	c.Source.SchemaCheck = min(c.Source.SchemaCheck, config.Duration(time.Second))
	c.HTTP.Listen, c.HTTP.TLSCert, c.HTTP.TLSKey = anyPort, "", "" // the front has the configured ones
	c.HTTP.MaxWait = max(c.HTTP.MaxWait, config.Duration(fixtureWait))
	c.SetDefaults()
	return c, removeEffects(c, o)
}

// removeEffects removes the parts whose effects would outlast the run, and returns their names.
func removeEffects(c *config.Config, o Options) (off []string) {
	overrides := maps.Clone(c.Projectors.Overrides)
	c.Projectors.Overrides, c.Events.Consumers = overrides, maps.Clone(c.Events.Consumers)
	for _, name := range slices.Sorted(maps.Keys(c.Events.Consumers)) {
		if c.Events.Consumers[name].To != nil && !o.Relays {
			delete(c.Events.Consumers, name)
			delete(overrides, events.RelayPrefix+name)
			off = append(off, "relay "+name+" (needs --relays)")
		}
	}
	if len(c.Events.Processes) > 0 && !o.Processes {
		maps.DeleteFunc(overrides, func(name string, _ config.Policy) bool { return strings.HasPrefix(name, processes.Prefix) })
		c.Events.Processes, off = nil, append(off, "processes (need --processes)")
	}
	if c.Events.Audit != nil {
		delete(overrides, "audit")
		c.Events.Audit, off = nil, append(off, "events.audit")
	}
	if c.DeadLetters.Alert != nil {
		c.DeadLetters.Alert, off = nil, append(off, "deadletters.alert")
	}
	if !c.Telemetry.Traces.URL.IsZero() {
		c.Telemetry, off = config.Telemetry{}, append(off, "telemetry")
	}
	return off
}
