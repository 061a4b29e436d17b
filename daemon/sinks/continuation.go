package sinks

import (
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// KeepsGeneration reports whether projectors.Runner.Redefine gives the live generation in a sink the next definition,
// instead of building another one. inPlace is projectors.Config.InPlace. It needs no open sink.
func KeepsGeneration(sink string, served, next *views.View, inPlace bool) bool {
	_, alike := next.Continuation(served)
	return (inPlace || next.Renews(served)) && alike && detachedStore(sink, next).Fits(detachedStore(sink, served))
}

// detachedStore returns a store that has the mapping of a view, and cannot connect.
func detachedStore(sink string, v *views.View) sink.Store {
	switch sink {
	case Search:
		return new(search.Client).Store(v)
	case Cache:
		return new(cache.Client).Store(v)
	default:
		return new(postgres.Client).Store(v)
	}
}
