package search

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestFuzzyTermsAndOddFieldNames(t *testing.T) {
	t.Parallel()
	s := newStore(client(t), "odd", []views.Field{
		scalar("a^b", "a^b", row.String, "text", ""), scalar("note", "note", row.String, "text", ""),
	}, nil)
	put(t, live(t, s, 1), 1, doc("1", `{"a^b":"pizza","note":"a late night"}`))
	hits := found(t, s, query.Query{Text: "piza~1 night -(late day)", Highlight: true, After: 1}).Hits
	const want = "map[a^b:[<em>pizza</em>] note:[a late <em>night</em>]]"
	if len(hits) != 1 || fmt.Sprint(hits[0].Highlight) != want {
		t.Errorf("hits %+v, want the highlights %s", hits, want)
	}
}

// ownNode starts an Elasticsearch that no other test uses.
func ownNode(t *testing.T) *Client {
	t.Helper()
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	t.Setenv("LANTERNIST_ELASTICSEARCH_URL", "") // the stack would use that node
	stack, err := servers.Start(t.Context(), servers.Options{Elasticsearch: &servers.ElasticsearchOptions{}})
	if errors.Is(err, servers.ErrUnavailable) {
		devstack.Missing(t, "elasticsearch", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := stack.Close(); err != nil {
			t.Error(err)
		}
	})
	return clientOf(t, Config{URLs: []string{stack.Elasticsearch()}, Timeout: 2 * time.Minute})
}

// repeated returns n copies of part. It replaces N in each copy by the index of that copy.
func repeated(part string, n int) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(part, "N", fmt.Sprint(i)))
	}
	return b.String()
}

// nested returns a query that is n groups deep. Each group begins with open.
func nested(open string, n int) string { return repeated(open, n) + "red" + strings.Repeat(")", n) }

// hardTexts returns the most expensive texts within the limits.
func hardTexts() []string {
	const n = query.WordsMax - 1
	distinct := "" // the size of an automaton grows with the number of different characters
	for r := 'Ѐ'; len(distinct) < query.FuzzyBytesMax; r++ {
		distinct += string(r)
	}
	return []string{
		nested("-(", query.OperatorsMax), nested("(", query.OperatorsMax), nested("-(wN ", n), nested("(-wN ", n), nested("-(-wN ", n),
		nested("-(wN|", query.OperatorsMax/2), nested("(wN|vN ", n/2), nested("-(wN|-vN ", n/2), nested("-(w-N* ", n/2),
		repeated("wN|vN ", n/2), repeated("-wN|-vN+", n/2), repeated("#N|%N+", n/2), repeated("#|% ", n/2),
		repeated("wN* ", query.WordsMax), repeated("wN*|", query.WordsMax), repeated(strings.Repeat("w", query.PrefixBytesMax-1)+"N* ", 4),
		repeated(strings.Repeat("𝐀", query.PrefixBytesMax/4-1)+"N*|", 4),
		repeated("wN~2|", query.FuzzyTermsMax), repeated("abcdefN~2|", query.FuzzyTermsMax), distinct + "~2",
		`"` + repeated("red ", query.WordsMax) + `"~2147483647`, repeated(`"red wN"~99999 |`, query.WordsMax/2),
		strings.Repeat("灯", query.WordsMax), strings.Repeat("🍕", query.WordsMax), strings.Repeat("ก", query.TextBytesMax/3),
		strings.Repeat("-", query.TextBytesMax-3) + "red", strings.Repeat(`"`, query.TextBytesMax), strings.Repeat(`\`, query.TextBytesMax),
	}
}

func randomText(random *rand.Rand) string {
	pieces := []string{"(", "-(", "-(", ")", "|", "+", " ", " ", "-", `"`, `\`, "*", "~", "red ", "w1", "w2 ", "#", "灯", "🍕"}
	var chosen []string // a few pieces make deeper queries than all of them
	for range 2 + random.IntN(8) {
		chosen = append(chosen, pieces[random.IntN(len(pieces))])
	}
	var b strings.Builder
	for range random.IntN(300) {
		b.WriteString(chosen[random.IntN(len(chosen))])
	}
	return b.String() + "red" + strings.Repeat(")", random.IntN(query.OperatorsMax))
}

// TestNoQueryHarmsTheNode sends the worst queries to a node of its own. Each is answered or refused as a mistake.
func TestNoQueryHarmsTheNode(t *testing.T) {
	testplan.Subject(t, "search/queries")
	c := ownNode(t)
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for _, width := range []int{2, query.ClausesMax / query.WordsMax} {
		fields := make([]views.Field, width)
		for i := range fields {
			name := fmt.Sprintf("f%d", i)
			fields[i] = scalar(name, name, row.String, "text", []string{"", "keyword"}[i%2])
		}
		s := newStore(c, fmt.Sprintf("width%d", width), fields, nil)
		body := `{` + repeated(`"fN":"`+strings.Repeat("red w1 v2 灯 ", 30)+`wN",`, width) + `"id":1}`
		put(t, live(t, s, 1), 1, doc("1", body), doc("2", `{"f0":"red","f1":"red"}`))
		ask := func(q query.Query) {
			t.Helper()
			q.After, q.Highlight, q.SinglePage = 1, true, true
			_, err := s.Search(t.Context(), q)
			if err != nil && !errors.Is(err, query.ErrBadQuery) {
				t.Fatalf("%d fields, q %q, filter %.100v: %v", width, q.Text, q.Filters, err)
			}
		}
		for _, text := range hardTexts() {
			if _, err := s.plan(query.Query{Text: text}); err != nil {
				t.Errorf("%.40q is not within the limits: %v", text, err)
			}
			ask(query.Query{Text: text})
		}
		for _, beyondLimits := range []string{nested("-(", 650), repeated("#|%+", 500) + "red", repeated("# ", 2000)} {
			ask(query.Query{Text: beyondLimits})
		}
		for range 200 / width {
			ask(query.Query{Text: randomText(random)})
		}
		for _, expression := range []string{
			repeated("-f1:vN* ", query.FiltersMax), "f1:" + repeated("vN,", query.FilterValuesMax-1) + "v",
			"f1:" + strings.Repeat("a", query.FilterBytesMax-4) + "*", "f1>" + strings.Repeat("a", query.FilterBytesMax-4),
		} {
			filters, err := query.ParseFilters(expression)
			if err != nil {
				t.Fatal(err)
			}
			ask(query.Query{Filters: filters})
		}
		if total := found(t, s, query.Query{Text: "red"}).Total; total != 2 {
			t.Errorf("afterwards, red finds %d documents", total)
		}
	}
}
