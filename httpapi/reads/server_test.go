package reads_test

import (
	"log/slog"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
)

func init() {
	reads.NewServer = func(cfg route.Config, p reads.ServerParts, log *slog.Logger) (*reads.Service, reads.WholeServer, error) {
		s, err := httpapi.New(cfg, httpapi.Parts{
			Views: p.Views, Source: p.Source, Journal: p.Journal, Mirror: p.Mirror, Letters: p.Letters, History: p.History,
			Metrics: p.Metrics, Translator: p.Translator, EventStore: p.EventStore, AsOf: p.AsOf,
		}, log)
		if err != nil {
			return nil, nil, err
		}
		return s.Reads(), s, nil
	}
}
