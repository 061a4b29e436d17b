package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// need is a query, and the beginning of the ids that answer it.
type need struct{ kind, text, wanted string }

var needKinds = []string{"need", "name", "code", "typo", "prefix"}

// fillCatalogue makes six products of each kind in a file, and returns one query of each of needKinds for each.
func fillCatalogue(t *testing.T, source *devstack.Database, file string) (needs []need) {
	t.Helper()
	text, err := os.ReadFile("testdata/needs/" + file)
	check(t, err)
	random, conn := rand.New(rand.NewPCG(1, 0)), source.Conn(t.Context())
	source.Exec("CREATE TABLE goods (id text PRIMARY KEY, name text, code text, description text)")
	for i, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		columns, kind := strings.Split(line, "\t"), fmt.Sprintf("%02d-", i)
		for j, brand := range []string{"Norvik", "Altura", "Brenco", "Kestrel", "Lumio", "Tavola"} {
			id, name, code := kind+brand, brand+" "+columns[0], fmt.Sprintf("%c%c-%d", 'A'+random.IntN(26), 'A'+random.IntN(26), 1000+random.IntN(9000))
			_, err := conn.Exec(t.Context(), "INSERT INTO goods VALUES ($1, $2, $3, $4)", id, name, code, columns[1])
			if check(t, err); j == i%6 {
				needs = append(needs, need{"name", name, id}, need{"code", code, id})
			}
		}
		name := strings.ToLower(columns[0])
		longest := slices.MaxFunc(strings.Fields(name), func(a, b string) int { return len(a) - len(b) })
		at := 1 + random.IntN(len(longest)-2)
		typo := strings.Replace(name, longest, longest[:at]+longest[at+1:at+2]+longest[at:at+1]+longest[at+2:], 1)
		needs = append(needs, need{"need", columns[2], kind}, need{"typo", typo, kind}, need{"prefix", strings.TrimSpace(name[:4]), kind})
	}
	return needs
}

// TestOneSettingServesEveryKindOfQuery counts the right first hits by words, by meaning and by both, with a real model.
func TestOneSettingServesEveryKindOfQuery(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	model := devstack.Model(t)
	for _, file := range testplan.Size([]string{"home.tsv"}, []string{"home.tsv", "trade.tsv"}) {
		t.Run(file, func(t *testing.T) {
			source, sink := devstack.Postgres(t), devstack.Postgres(t, devstack.WithVectors())
			sink.Exec("CREATE EXTENSION vector")
			needs := fillCatalogue(t, source, file)
			in := install(t, options{
				database: source, tables: []string{"public.goods"}, views: map[string][]byte{"goods": []byte(`view: goods
from: public.goods
fields: {name: , code: , description: }
postgres: {}
text: {language: english, fields: {name: 3, code: 3, description: 1}}
embedding: {embedder: small, document: "{name} {code}\n{description}"}
`)},
				more: fmt.Sprintf("postgres: {url: \"${VIEWS_URL}\"}\nembedders:\n  small: {url: %q, model: %q, dimensions: %d, query_timeout: 7s}\n",
					model.URL(), devstack.ModelName, devstack.ModelDimensions),
			})
			in.environment = append(in.environment, "VIEWS_URL="+sink.URL())
			d := in.start()
			d.ready()
			token, right := in.position(), map[string]int{}
			for _, meaning := range []string{"1", "0.5", "0"} {
				for _, n := range needs {
					if strings.HasPrefix(in.firstHit(token, n, meaning), n.wanted) {
						right[n.kind+meaning]++
					}
				}
			}
			for _, kind := range needKinds {
				words, both, meaning := right[kind+"0"], right[kind+"0.5"], right[kind+"1"]
				t.Logf("%s: words %d, both %d, meaning %d", kind, words, both, meaning)
				if 10*both < 9*max(words, meaning) || both < 25 {
					t.Errorf("%s: both find too few", kind)
				}
			}
			d.stop()
		})
	}
}

// firstHit returns the id of the best document, or "".
func (in *installation) firstHit(token string, n need, meaning string) (id string) {
	query := url.Values{"text": {n.text}, "prefix": {fmt.Sprint(n.kind == "prefix")}, "meaning": {meaning}, "size": {"1"}}
	if meaning != "0" {
		query.Set("vectors", "wait")
	}
	devstack.Eventually(in.t, reachWithin, func() error { // on a busy machine the model may miss the deadline of a query
		var found struct {
			Documents []struct {
				ID         string
				Similarity *float64
			}
		}
		a, err := in.readAfter("/v1/views/goods/search", token, query)
		if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &found) != nil {
			return fmt.Errorf("%s: status %d, %s: %w", query.Encode(), a.status, a.body, err)
		}
		for _, hit := range found.Documents {
			if id = hit.ID; (hit.Similarity == nil) != (meaning == "0") {
				return fmt.Errorf("%s: the similarity is wrong in %s", query.Encode(), a.body)
			}
		}
		return nil
	})
	return id
}
