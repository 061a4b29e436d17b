package sinks

import (
	"context"
	"errors"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/views"
)

// cacheSink is Redis.
type cacheSink struct {
	*cache.Client
	circuit *sink.Circuit
}

func openCacheSink(c *config.Config, circuit *sink.Circuit, log *slog.Logger) (Sink, error) {
	client, err := CacheClient(c, circuit, log)
	if err != nil {
		return nil, err
	}
	return &cacheSink{client, circuit}, nil
}

func (s *cacheSink) Store(v *views.View) sink.Store { return s.Client.Store(v) }

func (s *cacheSink) Redefined(store sink.Store, v *views.View) sink.Store {
	return store.(*cache.Store).Redefined(v)
}

// Held reads from Redis. A document with a time to live may be gone, which is no error.
func (s *cacheSink) Held(store sink.Store, v *views.View) func(context.Context, string) (verify.Held, error) {
	expires := v.Cache().TTL > 0
	return func(ctx context.Context, id string) (verify.Held, error) {
		doc, state, err := store.(*cache.Store).Get(ctx, id)
		if errors.Is(err, cache.ErrForeign) {
			return verify.Held{Foreign: err.Error()}, nil
		}
		return verify.Held{Body: doc.Body, Version: doc.Version, Expired: expires && state == cache.Missing}, err
	}
}

func (s *cacheSink) Serve(view *reads.View, def projectors.Definition, p Projector, compose cache.Compose) {
	view.Definition = def.View
	guard := &ownerGuard{store: def.Store, circuit: s.circuit, owned: p.Admit}
	view.Cache = &reads.CacheSink{Documents: guardedDocuments{cache.NewReader(def.Store.(*cache.Store), compose), guard}, Projector: p}
}

// CacheClient returns the client of Redis, or nil if the configuration has none. circuit may be nil.
func CacheClient(c *config.Config, circuit *sink.Circuit, log *slog.Logger) (*cache.Client, error) {
	r := c.Redis
	if r == nil {
		return nil, nil
	}
	return cache.NewClient(cache.Config{
		URL: r.URL.Reveal(), RenewableURL: r.URL.Renewable(),
		TLS:    cache.TLS{CAFile: c.Path(r.CAFile), CertFile: c.Path(r.CertFile), KeyFile: c.Path(r.KeyFile)},
		Prefix: *r.Prefix, Timeout: r.Timeout.D(), Circuit: circuit,
	}, log)
}

// Redis returns the client of Redis, or nil if that sink is not open.
func (s *Set) Redis() *cache.Client {
	if one := s.Find(Cache); one != nil {
		if sink, ok := one.Sink.(*cacheSink); ok {
			return sink.Client
		}
	}
	return nil
}
