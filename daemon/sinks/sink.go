// Package sinks opens the services that hold the documents of views, and gives them one interface. Opening a sink does
// not connect to it. What is written to a sink is left to the projectors.
package sinks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/views"
)

// The names of sinks in status, metrics and the names of projectors.
const (
	Search   = "search"   // Elasticsearch
	Cache    = "cache"    // Redis
	Postgres = "postgres" // tables of a Postgres database
)

// Titles has the names of the services behind the sinks.
var Titles = map[string]string{Search: "Elasticsearch", Cache: "Redis", Postgres: "Postgres"}

// Projector is the projector of a view that the API reads.
type Projector interface {
	reads.Projector
	// Admit refuses a generation of another deployment, and one that this version cannot read.
	Admit(sink.Info) error
}

// Sink is a service that holds documents of views.
type Sink interface {
	// Store returns the store of a view's documents.
	Store(v *views.View) sink.Store
	// Redefined returns the store of the same documents for another definition of the view.
	Redefined(store sink.Store, v *views.View) sink.Store
	// Held returns a function that reads one document of a store.
	Held(store sink.Store, v *views.View) func(ctx context.Context, id string) (verify.Held, error)
	// Serve makes the API read a view here. compose composes missing documents.
	Serve(view *reads.View, def projectors.Definition, p Projector, compose cache.Compose)
	// Generations returns the generations of a view by its name.
	Generations(ctx context.Context, view string) ([]sink.Info, error)
	// DropUnder removes a view by its name. With a lease it fences the sink first, and returns an error that wraps
	// journal.ErrFenced if the lease is lost. lease may be nil.
	DropUnder(ctx context.Context, view string, lease sink.Lease) error
	Ping(ctx context.Context) error
	WriteBytes() int
	Close() error
}

// Names is a list of sinks.
type Names []string

// Configured returns the sinks that have a section in the configuration.
func Configured(c *config.Config) (names Names) {
	if c.Redis != nil {
		names = append(names, Cache)
	}
	if c.Postgres != nil {
		names = append(names, Postgres)
	}
	if c.Elasticsearch != nil {
		names = append(names, Search)
	}
	return names
}

// Of returns the sinks that a view is written to. Postgres has the views with a postgres section, and those whose own
// sink is missing.
func (names Names) Of(v *views.View) (list []string) {
	missing := false
	for _, own := range []struct {
		sink   string
		wanted bool
	}{{Search, v.Search() != nil}, {Cache, v.Cache() != nil}} {
		switch {
		case own.wanted && slices.Contains(names, own.sink):
			list = append(list, own.sink)
		case own.wanted:
			missing = true
		}
	}
	if slices.Contains(names, Postgres) && (missing || v.Postgres() != nil) {
		list = append(list, Postgres)
	}
	return list
}

// MissingSinks returns an error for each section of a view that has no sink. file is the name of the configuration
// file.
func (names Names) MissingSinks(v *views.View, file string) error {
	if slices.Contains(names, Postgres) {
		return nil
	}
	var errs []error
	if v.Search() != nil && !slices.Contains(names, Search) {
		errs = append(errs, fmt.Errorf("%s: view %s has a search section, but there is no elasticsearch section; add: elasticsearch: {url: http://localhost:9200}, "+
			"or a postgres section, which can hold all views", file, v.Name()))
	}
	if v.Cache() != nil && !slices.Contains(names, Cache) {
		errs = append(errs, fmt.Errorf("%s: view %s has a cache section, but there is no redis section; add: redis: {url: redis://localhost:6379}, "+
			"or a postgres section, which can hold all views", file, v.Name()))
	}
	if v.Postgres() != nil {
		errs = append(errs, fmt.Errorf("%s: view %s has a postgres section, but the configuration has none; add: postgres: {url: \"${DATABASE_URL}\"}", file, v.Name()))
	}
	return errors.Join(errs...)
}
