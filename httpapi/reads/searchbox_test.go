package reads

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views/embedding"
)

const ticketDimensions = 16

// withMeaning returns a sink whose view is linkedTickets with the sections text and embedding.
func withMeaning(sink ticketSink) ticketSink {
	return func(w *ruledWorld) *View {
		view, set := compileTickets(w.t, linkedTickets+"text: {fields: {note: 2, secret: 3, status: 1}}\n"+
			"embedding: {embedder: e, model: m, dimensions: 16, document: '{note}'}\n")
		w.view = view
		w.rules.Store(set)
		w.server.cfg.Embed = func(_ context.Context, _ *embedding.Settings, text string) ([]float32, error) {
			if strings.Contains(text, "unanswered") {
				return nil, errors.New(marker)
			}
			return embedtest.Vector(text, ticketDimensions), nil
		}
		return sink(w)
	}
}

func inPostgresWithVectors(w *ruledWorld) *View {
	client, err := postgres.NewClient(postgres.Config{URL: devstack.Postgres(w.t, devstack.WithVectors()).URL()}, quiet)
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close()) })
	store := client.Store(w.view)
	w.fill(store)
	return &View{Definition: w.view, Postgres: w, Search: &SearchSink{Documents: store.Searcher(), Projector: w}}
}

// slowVectors is a projector whose vectors are behind its documents.
type slowVectors struct{ *ruledWorld }

func (slowVectors) VectorWatermark() (mirror.Progress, <-chan struct{}) {
	return mirror.Progress{LSN: 0x8}, nil
}

func TestSearchBoxParameters(t *testing.T) {
	w := newRuledWorld(t, withMeaning(func(w *ruledWorld) *View {
		v := inPostgresWithVectors(w)
		v.Search.Projector = slowVectors{w}
		v.Postgres = v.Search.Projector
		return v
	}), ticketsOf(adas("1"), adas("2"), adas("3")))
	for query, want := range map[string]string{
		"text=note&page=2&size=2":                             `{"total":3,"exact":true,"matched":"all","documents":[{"id":"3"`,
		"text=note&page=9":                                    `"documents":[],"took_ms"`,
		"text=+&prefix&meaning=0.5&size=0":                    `{"total":3,"exact":true,"documents":[]`,
		"text=note&meaning=0.5&size=0":                        `"matched":"hybrid","pending":0`,
		"text=unanswered+note&meaning=0.5":                    `uses words alone`,
		"text=unanswered&meaning=1":                           `"status":503`,
		"stats=revision&size=0":                               `"stats":[{"field":"revision","count":3,"min":3,"max":3,"sum":9,"avg":3}]`,
		"stats=revision&filter=status:none":                   `"stats":[{"field":"revision","count":0,"sum":0}]`,
		"ranges=revision:3,4&ranges=%22revision%22:9":         `[{"to":"3","count":0},{"from":"3","to":"4","count":3},{"from":"4","count":0}]},{"field":"revision"`,
		"text=note&meaning=1&after=0/8&vectors=wait":          `"matched":"hybrid"`,
		"text=note&meaning=1&after=0/10":                      `"matched":"hybrid"`,
		"text=note&meaning=1&after=0/10&vectors=wait&wait=0s": `"status":504`,
		"text=note&vectors=wait":                              "needs a token in after, and meaning above 0",
		"q=note&prefix=true":                                  "apply to text, and not to q",
		"meaning=NaN":                                         "want a number",
		"meaning=1.5":                                         `"status":422`,
		"page=0":                                              `"status":422`,
		"page=9223372036854775807&size=1000":                  "reach the first 10000 documents",
		"ranges=revision&within=5km":                          `within needs a place: add near=FIELD:LATITUDE,LONGITUDE; ranges: \"revision\" is not a field with its bounds`,
		"near=place:91,0":                                     "a latitude from -90 to 90",
	} {
		if got := string(w.as("admin", "/search?"+query).body); !strings.Contains(got, want) {
			t.Errorf("%s: got %s\nwant %s", query, got, want)
		}
	}
}
