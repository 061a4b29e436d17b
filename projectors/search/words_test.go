package search

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// beyondLimits has texts that exceed a limit, with a part of the refusal.
var beyondLimits = map[string]string{
	strings.Repeat("-(", 650) + "red" + strings.Repeat(")", 650): "650 of the characters",
	strings.Repeat("#|%+", 500) + "red":                          "1000 of the characters",
	strings.Repeat("a|", 64) + strings.Repeat("(", 65):           "129 of the characters",
	strings.Repeat("# ", 2000):                                   "2000 words",
	strings.Repeat("🍕", 129):                                     "129 words",
	strings.Repeat("red~ ", fuzzyTermsMax+1):                     "17 words with ~",
	strings.Repeat("é", fuzzyBytesMax/2+1) + "~":                 "have 130 bytes",
	strings.Repeat("a", prefixBytesMax+1) + "*":                  "prefix of 1001 bytes",
	strings.Repeat("(", 1<<20):                                   "at most 4096",
}

func TestLimitsOfText(t *testing.T) {
	fields := NewFields([]FieldType{{Path: "note", Type: "text"}})
	for text, want := range beyondLimits {
		if _, err := fields.Check(Query{Text: text}); !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20s: %v, want %q", text, err, want)
		}
	}
}

func TestFuzzyTermsAndOddFieldNames(t *testing.T) {
	t.Parallel()
	s := newStore(client(t), "odd", []views.Field{
		scalar("a^b", "a^b", row.String, "text", ""), scalar("note", "note", row.String, "text", ""),
	}, nil)
	put(t, live(t, s, 1), 1, doc("1", `{"a^b":"pizza","note":"a late night"}`))
	hits := found(t, s, Query{Text: "piza~1 night -(late day)", Highlight: true, After: 1}).Hits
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
	stack, err := devstack.Start(t.Context(), devstack.Options{Elasticsearch: &devstack.ElasticsearchOptions{}})
	if errors.Is(err, devstack.ErrUnavailable) {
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
	const n = wordsMax - 1
	distinct := "" // the size of an automaton grows with the number of different characters
	for r := 'Ѐ'; len(distinct) < fuzzyBytesMax; r++ {
		distinct += string(r)
	}
	return []string{
		nested("-(", operatorsMax), nested("(", operatorsMax), nested("-(wN ", n), nested("(-wN ", n), nested("-(-wN ", n),
		nested("-(wN|", operatorsMax/2), nested("(wN|vN ", n/2), nested("-(wN|-vN ", n/2), nested("-(w-N* ", n/2),
		repeated("wN|vN ", n/2), repeated("-wN|-vN+", n/2), repeated("#N|%N+", n/2), repeated("#|% ", n/2),
		repeated("wN* ", wordsMax), repeated("wN*|", wordsMax), repeated(strings.Repeat("w", prefixBytesMax-1)+"N* ", 4),
		repeated(strings.Repeat("𝐀", prefixBytesMax/4-1)+"N*|", 4),
		repeated("wN~2|", fuzzyTermsMax), repeated("abcdefN~2|", fuzzyTermsMax), distinct + "~2",
		`"` + repeated("red ", wordsMax) + `"~2147483647`, repeated(`"red wN"~99999 |`, wordsMax/2),
		strings.Repeat("灯", wordsMax), strings.Repeat("🍕", wordsMax), strings.Repeat("ก", textBytesMax/3),
		strings.Repeat("-", textBytesMax-3) + "red", strings.Repeat(`"`, textBytesMax), strings.Repeat(`\`, textBytesMax),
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
	return b.String() + "red" + strings.Repeat(")", random.IntN(operatorsMax))
}

// TestNoQueryHarmsTheNode sends the worst queries to a node of its own. Each is answered or refused as a mistake.
func TestNoQueryHarmsTheNode(t *testing.T) {
	c := ownNode(t)
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for _, width := range []int{2, clausesMax / wordsMax} {
		fields := make([]views.Field, width)
		for i := range fields {
			name := fmt.Sprintf("f%d", i)
			fields[i] = scalar(name, name, row.String, "text", []string{"", "keyword"}[i%2])
		}
		s := newStore(c, fmt.Sprintf("width%d", width), fields, nil)
		body := `{` + repeated(`"fN":"`+strings.Repeat("red w1 v2 灯 ", 30)+`wN",`, width) + `"id":1}`
		put(t, live(t, s, 1), 1, doc("1", body), doc("2", `{"f0":"red","f1":"red"}`))
		ask := func(q Query) {
			t.Helper()
			q.After, q.Highlight, q.SinglePage = 1, true, true
			_, err := s.Search(t.Context(), q)
			if err != nil && !errors.Is(err, ErrBadQuery) {
				t.Fatalf("%d fields, q %q, filter %.100v: %v", width, q.Text, q.Filters, err)
			}
		}
		for _, text := range hardTexts() {
			if _, problems := s.fields.planText(text); len(problems) > 0 {
				t.Errorf("%.40q is not within the limits: %s", text, problems)
			}
			ask(Query{Text: text})
		}
		for text := range beyondLimits {
			ask(Query{Text: text})
		}
		for range 200 / width {
			ask(Query{Text: randomText(random)})
		}
		for _, expression := range []string{
			repeated("-f1:vN* ", filtersMax), "f1:" + repeated("vN,", filterValuesMax-1) + "v",
			"f1:" + strings.Repeat("a", filterBytesMax-4) + "*", "f1>" + strings.Repeat("a", filterBytesMax-4),
		} {
			filters, err := ParseFilters(expression)
			if err != nil {
				t.Fatal(err)
			}
			ask(Query{Filters: filters})
		}
		if total := found(t, s, Query{Text: "red"}).Total; total != 2 {
			t.Errorf("afterwards, red finds %d documents", total)
		}
	}
}
