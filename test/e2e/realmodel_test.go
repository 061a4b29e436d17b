package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// realProducts have no word in common with the searches of TestRealModel.
const realProducts = `
CREATE TABLE goods (id text PRIMARY KEY, name text NOT NULL, description text NOT NULL);
INSERT INTO goods VALUES
	('armchair', 'Armchair', 'Comfortable upholstered seat with wide armrests'),
	('kettle', 'Kettle', 'Boils water quickly, stainless steel'),
	('lamp', 'Desk lamp', 'Bright bulb, adjustable shade'),
	('umbrella', 'Umbrella', 'Folding waterproof canopy against showers'),
	('knife', 'Kitchen knife', 'Sharp forged blade, wooden handle'),
	('headphones', 'Headphones', 'Wireless stereo sound with deep bass'),
	('toothbrush', 'Toothbrush', 'Soft bristles clean teeth gently'),
	('notebook', 'Notebook', 'Two hundred ruled paper pages'),
	('drill', 'Cordless drill', 'Makes holes through brick or timber'),
	('coffee', 'Coffee beans', 'Dark roast from Colombia'),
	('watch', 'Wrist watch', 'Quartz movement, shows hours and minutes'),
	('seeds', 'Tomato seeds', 'Grow vegetables outdoors each spring')`

// TestRealModel searches by meaning with a real model behind llama.cpp, on Postgres and on Elasticsearch.
func TestRealModel(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	model, sink := devstack.Model(t), devstack.Postgres(t, devstack.WithVectors())
	sink.Exec("CREATE EXTENSION vector")
	source := devstack.Postgres(t)
	source.Exec(realProducts)
	definitions := map[string][]byte{}
	for view, section := range map[string]string{"in_postgres": "postgres", "in_search": "search"} {
		definitions[view] = fmt.Appendf(nil, `view: %s
from: public.goods
fields: {name: , description: }
%s: {}
text: {language: english}
embedding: {embedder: small, document: "{name}\n{description}"}
`, view, section)
	}
	in := install(t, options{
		database: source, tables: []string{"public.goods"}, views: definitions,
		more: fmt.Sprintf("postgres: {url: \"${VIEWS_URL}\"}\nembedders:\n  small: {url: %q, model: %q, dimensions: %d}\n",
			model.URL(), devstack.ModelName, devstack.ModelDimensions),
	})
	in.environment = append(in.environment, "VIEWS_URL="+sink.URL())
	d := in.start()
	d.ready()

	in.wantByMeaning("something to sit on", "armchair")
	in.wantByMeaning("listening to music", "headphones")
	source.Exec(`UPDATE goods SET name = 'Dog leash', description = 'Strong strap with collar, suits puppies' WHERE id = 'kettle'`)
	in.wantByMeaning("walking my pet", "kettle")
	d.stop()
}

// wantByMeaning checks in each view that a text finds nothing by its words, and a document first by its meaning.
func (in *installation) wantByMeaning(text, id string) {
	in.t.Helper()
	token := in.position()
	type found struct {
		Matched   string
		Pending   int
		Documents []struct{ ID string }
	}
	for _, view := range in.views {
		search := func(query url.Values) (f found, err error) {
			query.Set("text", text)
			a, err := in.readAfter("/v1/views/"+view+"/search", token, query)
			if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &f) != nil {
				in.t.Fatalf("%s: %s: status %d, %v: %s", view, query.Encode(), a.status, err, a.body)
			}
			if query.Has("meaning") && f.Matched != "hybrid" {
				err = fmt.Errorf("%s: the answer used words alone: %s", view, a.body)
			}
			return f, err
		}
		if f, _ := search(url.Values{}); len(f.Documents) > 0 {
			in.t.Errorf("%s: the words of %q find %v, want nothing", view, text, f.Documents)
		}
		var f found
		// On a busy machine the model may miss the deadline of a query.
		devstack.Eventually(in.t, reachWithin, func() (err error) {
			f, err = search(url.Values{"meaning": {"0.5"}, "vectors": {"wait"}})
			return err
		})
		if f.Pending != 0 || len(f.Documents) == 0 || f.Documents[0].ID != id {
			in.t.Errorf("%s: %q finds %v with %d pending, want %s first and none pending", view, text, f.Documents, f.Pending, id)
		}
	}
}
