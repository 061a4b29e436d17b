package sinks

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/views"
)

// searchSink is Elasticsearch.
type searchSink struct {
	*search.Client
	circuit *sink.Circuit
}

// closeSearch limits how long closing the readers' contexts in the cluster may take.
const closeSearch = 3 * time.Second

func openSearchSink(c *config.Config, circuit *sink.Circuit) (Sink, error) {
	client, err := SearchClient(c, circuit)
	if err != nil {
		return nil, err
	}
	return &searchSink{client, circuit}, nil
}

func (s *searchSink) Store(v *views.View) sink.Store { return s.Client.Store(v) }

func (s *searchSink) Redefined(store sink.Store, v *views.View) sink.Store {
	return store.(*search.Store).Redefined(v)
}

func (s *searchSink) Held(store sink.Store, _ *views.View) func(context.Context, string) (verify.Held, error) {
	return func(ctx context.Context, id string) (verify.Held, error) {
		hit, _, err := store.(*search.Store).Get(ctx, id)
		return verify.Held{Body: hit.Source, Version: hit.Version}, err
	}
}

func (s *searchSink) Serve(view *reads.View, def projectors.Definition, p Projector, _ cache.Compose) {
	guard := &ownerGuard{store: def.Store, circuit: s.circuit, owned: p.Admit}
	view.Search = &reads.SearchSink{Documents: guardedSearcher{def.Store.(*search.Store), guard}, Projector: p}
}

func (s *searchSink) Generations(ctx context.Context, view string) ([]sink.Info, error) {
	holdings, err := s.Holdings(ctx)
	var infos []sink.Info
	for _, h := range holdings {
		if h.View == view {
			infos = append(infos, h.Info)
		}
	}
	return infos, err
}

func (s *searchSink) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeSearch)
	defer cancel()
	return s.Client.Close(ctx)
}

// SearchClient returns the client of Elasticsearch, or nil if the configuration has none. circuit may be nil.
func SearchClient(c *config.Config, circuit *sink.Circuit) (*search.Client, error) {
	e := c.Elasticsearch
	if e == nil {
		return nil, nil
	}
	return search.NewClient(search.Config{
		URLs:     secret.SplitURLs(e.URL.Reveal()),
		Username: e.Username, Password: e.Password.Reveal(), APIKey: e.APIKey.Reveal(), AWSRegion: e.AWSRegion,
		CAFile: c.Path(e.CAFile), Fingerprint: e.Fingerprint, Prefix: e.Prefix, BulkBytes: int(e.BulkBytes),
		BulkTimeout: e.BulkTimeout.D(), Circuit: circuit,
		RenewableURLs: e.URL.Renewable(), RenewablePassword: e.Password.Renewable(), RenewableAPIKey: e.APIKey.Renewable(),
	})
}

// Elasticsearch returns the client of Elasticsearch, or nil if that sink is not open.
func (s *Set) Elasticsearch() *search.Client {
	if one := s.Find(Search); one != nil {
		if sink, ok := one.Sink.(*searchSink); ok {
			return sink.Client
		}
	}
	return nil
}
