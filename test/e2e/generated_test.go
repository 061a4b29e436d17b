package e2e

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The evaluators of the two engines.
var (
	postgresModel = engineModel{exactNumbers: true, microseconds: true, keywordWords: true, fewPositions: true, longValues: true, infinities: true, networks: true}
	searchModel   = engineModel{}
)

// listedDifferences has the text by which docs/views/engines.md lists each field of engineModel.
var listedDifferences = map[string]string{
	"keywordWords": "`q=nl` finds the keyword `NL`",
	"fewPositions": "| Phrases and words of [very long documents](../reference/limits.md#views-in-postgres) | can be missed",
	"exactNumbers": "| Numbers with a fraction | exact",
	"microseconds": "| Times | microseconds | milliseconds",
	"longValues":   "on long texts and keywords | any length",
	"infinities":   "| NaN, infinite numbers and dates",
	"networks":     "| `as: ip` on `10.0.0.1/8`",
}

// TestDifferencesAreListed fails if the evaluator allows a difference that the manual does not list.
func TestDifferencesAreListed(t *testing.T) {
	page, err := os.ReadFile("../../docs/views/engines.md")
	check(t, err)
	for f := range reflect.TypeFor[engineModel]().Fields() {
		if text := listedDifferences[f.Name]; text == "" || !strings.Contains(string(page), text) {
			t.Errorf("docs/views/engines.md does not list the difference %s as %q", f.Name, text)
		}
	}
}

// TestEnginesAgree generates tables, views, rows, servers and requests. It runs each request on Postgres, on Elasticsearch
// and on an evaluator. For the searches of a catalogue, with text and places, the evaluator is SQL on the source.
//
// It runs one round. At full size it starts rounds for a minute, or for LANTERNIST_ENGINES_FOR.
func TestEnginesAgree(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	length := cmp.Or(os.Getenv("LANTERNIST_ENGINES_FOR"), testplan.Size("0s", "1m"))
	rounds, requests := runRounds(t, length, func(t *testing.T, seed uint64) int {
		return generatedRound(t, rand.New(rand.NewPCG(seed, 0)))
	})
	devstack.Cases(t, requests, fmt.Sprintf("generated searches of %d views, each on Postgres, Elasticsearch and an evaluator", rounds))
}

const (
	requestsPerStage = 60
	reportsPerStage  = 4
)

// generatedRound compares the engines after the first load and after each of two changes. It returns the number of
// requests.
func generatedRound(t *testing.T, r *rand.Rand) (requests int) {
	w := newGeneratedWorld(t, r)
	defer func() {
		if t.Failed() {
			t.Logf("the view:\n%s", w.schema.view(true))
		}
	}()
	daemons := []*daemon{w.postgres.start(), w.search.start()}
	for _, d := range daemons {
		for _, view := range []string{"generated", "catalogue"} {
			promoted := `"generation promoted" projector=` + view
			if d.AwaitLog(readyWithin, "level=ERROR", "msg=retrying", promoted); !strings.Contains(d.Log(), promoted) {
				t.Fatalf("%s has not built the view %s", w.nameOf(d.in), view)
			}
		}
		d.ready()
	}
	for id := generatedRows / 2; id < generatedRows; id++ {
		w.insertRoot(id)
	}
	for stage := 0; stage < 3 && !t.Failed(); stage++ {
		if stage > 0 {
			if w.changeView() {
				w.postgres.want(t, 0, "", "apply", "--wait")
				w.search.want(t, 0, "", "apply", "--wait")
			}
			w.changeRows()
			w.catalogue.change()
		}
		token := w.token()
		for _, d := range daemons {
			d.reachIn("/v1/views/generated/search", token)
		}
		docs := w.documents(token)
		w.compareSQLView(docs)
		requests += w.compareSearches(token, docs) + w.catalogue.compareSearches(token)
	}
	for _, d := range daemons {
		d.nothingParked()
		d.stop()
	}
	return requests
}

// documents returns the documents of the view. Both engines must have the same ones, one for each row of the root table.
func (w *generatedWorld) documents(token string) []modelDocument {
	rows, err := w.source.Query(w.t.Context(), `SELECT "#id"::text FROM `+sqlName(w.schema.root.name)+` ORDER BY 1`)
	check(w.t, err)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	check(w.t, err)
	var lists [2][]modelDocument
	for i, in := range []*installation{w.postgres, w.search} {
		all, err := in.searchPages("generated", token, url.Values{"size": {"1000"}})
		check(w.t, err)
		if got := slices.Sorted(slices.Values(all.ids())); !slices.Equal(got, ids) {
			_, letters, _ := in.run("deadletters")
			w.t.Fatalf("%s has the documents %v, want %v\n%.2000s", w.nameOf(in), got, ids, letters)
		}
		for _, doc := range all.Documents {
			lists[i] = append(lists[i], modelDocument{doc.ID, doc.Document})
		}
		slices.SortFunc(lists[i], func(a, b modelDocument) int { return strings.Compare(a.id, b.id) })
	}
	for i, doc := range lists[0] {
		if !reflect.DeepEqual(doc, lists[1][i]) {
			w.t.Fatalf("document %s differs between the engines:\n%.100v\n%.100v", doc.id, doc.body, lists[1][i].body)
		}
	}
	return lists[0]
}

func (w *generatedWorld) nameOf(in *installation) string {
	if in == w.postgres {
		return "Postgres"
	}
	return "Elasticsearch"
}

// compareSearches sends generated requests to both engines, and returns their number.
func (w *generatedWorld) compareSearches(token string, docs []modelDocument) (requests int) {
	reports := 0
	for ; requests < requestsPerStage && reports < reportsPerStage; requests++ {
		if requests%10 == 0 {
			reports += w.compareTyped(token, typedText(w.random), docs)
			continue
		}
		q := newRequest(w.random, w.schema, docs)
		reports += w.compareSearch(w.postgres, postgresModel, token, docs, q) + w.compareSearch(w.search, searchModel, token, docs, q)
	}
	return requests
}

// compareSearch compares an engine with its evaluator. If they differ, it reports the smallest request for which they do,
// and returns 1.
func (w *generatedWorld) compareSearch(in *installation, m engineModel, token string, docs []modelDocument, q *generatedRequest) int {
	try := func(q *generatedRequest) error {
		got, err := in.searchPages("generated", token, q.parameters())
		if err != nil && m.explainsRefusal(q, docs, err) {
			return nil
		} else if err != nil {
			return err
		}
		return m.judge(w.schema, docs, q, got)
	}
	err := try(q)
	if err == nil {
		return 0
	}
	for todo := q.smaller(); len(todo) > 0; {
		if again := try(todo[0]); again != nil {
			q, err, todo = todo[0], again, todo[0].smaller()
		} else {
			todo = todo[1:]
		}
	}
	w.t.Errorf("%s: %v%s", w.nameOf(in), err, q.describe())
	return 1
}

// compareTyped compares the documents that the two engines find for a text. It returns 1 if they differ.
func (w *generatedWorld) compareTyped(token, text string, docs []modelDocument) int {
	var found [2]string
	for i, in := range []*installation{w.postgres, w.search} {
		if got, err := in.searchPages("generated", token, url.Values{"q": {text}, "size": {"7"}}); err != nil {
			w.t.Errorf("%s: q=%s: %v", w.nameOf(in), text, err)
		} else {
			ids := slices.DeleteFunc(got.ids(), func(id string) bool {
				return slices.ContainsFunc(docs, func(doc modelDocument) bool { return doc.id == id && postgresModel.mayMiss(w.schema, text, doc) })
			})
			found[i] = fmt.Sprint(slices.Sorted(slices.Values(ids)))
		}
	}
	if found[0] != found[1] {
		w.t.Errorf("q=%s finds %s on Postgres and %s on Elasticsearch", text, found[0], found[1])
		return 1
	}
	return 0
}
