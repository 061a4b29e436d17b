package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
)

const header = "id,name,brand,category,description,sold\n"

// groceries has one name that suits every kind of query. The other names set the frequencies of its words.
var groceries = newCatalog([]product{
	{ID: 1, Name: "Big Soft Toothbrush, Red (2)"}, {ID: 2, Name: "big soft toothbrush - red 2", Sold: 3},
	{ID: 3, Name: "Big"}, {ID: 4, Name: "Soft"}, {ID: 5, Name: "Tooth", Sold: 1}, {ID: 6, Name: "Brush"},
})

func writeCatalog(t *testing.T, text string) (dir string) {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	io.WriteString(w, text)
	w.Close()
	dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, productsFile), packed.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestReadCatalog(t *testing.T) {
	c, err := readCatalog(filepath.Join(writeCatalog(t, header+`7,"Tea, green",b,c,d,9`), productsFile))
	if want := []product{{7, "Tea, green", "b", "c", "d", 9}}; err != nil || !slices.Equal(c.products, want) {
		t.Errorf("got %v and error %v, want %v", c, err, want)
	}
	for text, want := range map[string]string{
		"": "the first line", header: "no product was sold", header + "1,Tea": "number of fields",
		header + "1,Tea,,,,-1": "row 2: id must", header + "1,?,,,,1": "row 2: the name",
	} {
		if _, err := readCatalog(filepath.Join(writeCatalog(t, text), productsFile)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestProductsViewIsValid(t *testing.T) {
	for _, engine := range engines[:2] {
		if _, err := views.Parse(viewProducts, []byte(productsView+sinkSection(engine))); err != nil {
			t.Errorf("%s: %v", engine, err)
		}
	}
}

func TestQueriesOfEachKind(t *testing.T) {
	patterns := map[string]string{
		"whole name": "big soft toothbrush red 2", "two words": "toothbrush red", "typo": `\w{9,11} red`,
		"prefix": `big soft too\w{0,6}`, "typo in a prefix": `big soft \w{4,10}`, "joined words": "toothbrushred",
		"split word": "tooth brush", "popular prefix": "big sof",
	}
	queries, err := groceries.queries(50)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, q := range queries {
		if !slices.Equal(q.wanted, []string{"1", "2"}) {
			continue
		}
		seen[q.kind.name] = true
		right := q.text == "toothbrush red" || strings.HasPrefix("big soft toothbrush", q.text)
		if !regexp.MustCompile("^"+patterns[q.kind.name]+"$").MatchString(q.text) || right && strings.HasPrefix(q.kind.name, "typo") {
			t.Errorf("%s: got %q", q.kind.name, q.text)
		}
	}
	if len(seen) != len(kinds) {
		t.Errorf("only these kinds want both products of the name: %v", seen)
	}
	fewer, err := groceries.queries(5)
	if err != nil {
		t.Fatal(err)
	}
	for i, q := range fewer {
		if want := queries[i/5*50+i%5].text; q.text != want {
			t.Errorf("query %d of a shorter run is %q, want %q", i, q.text, want)
		}
	}
	if _, err := newCatalog(groceries.products[2:]).queries(1); err == nil {
		t.Error("names of one word gave queries of two")
	}
}

func TestPopularProductsAreDrawnBySales(t *testing.T) {
	random, drawn := rand.New(rand.NewPCG(1, 1)), map[int64]int{}
	for range 1000 {
		drawn[groceries.drawSold(random).ID]++
	}
	if drawn[2]+drawn[5] != 1000 || drawn[5] < 200 || drawn[5] > 300 {
		t.Errorf("got %v, want about 750 of product 2 and 250 of product 5", drawn)
	}
}

func TestRanksAndPairedDifferences(t *testing.T) {
	queries := slices.Repeat([]shopQuery{{text: "a", wanted: []string{"1", "2"}}, {text: "b", wanted: []string{"3"}}}, len(kinds))
	var all []ranking
	for _, c := range []struct{ name, hits string }{{postgres, "2 3 1"}, {postgres + asUser, "3"}, {meilisearch, "9 1"}} {
		r, err := rank(c.name, queries, func(shopQuery) ([]string, error) { return strings.Fields(c.hits), nil })
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	tables := rankTables(all, 2)
	wantRow(t, tables[0][2], "two words|0.750|0.500|0.250")
	wantRow(t, tables[1][0][1:], "postgres - meilisearch|postgres user - postgres")
	wantRow(t, tables[1][2], "two words|+0.500 ± 0.000|-0.250 ± 0.750")
	wantRow(t, rankDetails(all, queries)[1][4:], "1,2|1|0|2|2,3,1|3|9,1")
}

func wantRow(t *testing.T, row []string, want string) {
	t.Helper()
	if got := strings.Join(row, "|"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
