package valuetest_test

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// removeListedDifferences removes the texts for which package sqlvalue differs from Postgres in a way that the manual
// lists. Of two texts in another order, it removes the later one. All uses must then give Postgres' result exactly.
func (b *batch) removeListedDifferences() {
	table := b.definitions("written")[0]
	for _, s := range b.subjects {
		typ := &table.Columns[table.Column(s.column())].Type
		order, err := sqlvalue.OrderOf(typ)
		if typ.Class != row.String || !s.hasTexts() || err != nil {
			continue
		}
		rows, err := b.query(viewCase{sql: "SELECT id, a.$c, dense_rank() OVER (ORDER BY $a), lower($a), $a::text FROM written a WHERE id > 1 ORDER BY id"}.expand(s).sql)
		must(b.t, err)
		var kept [][]string
		for _, r := range rows {
			id, text, rank, lower, trimmed := b.integer(r[0]), r[1], b.integer(r[2]), r[3], r[4]
			otherCase := string(sqlvalue.LowerCasing(typ).AppendLower(nil, []byte(trimmed))) != lower && caseDifference(typ.Collation, text) != ""
			if otherCase || slices.ContainsFunc(kept, func(k []string) bool {
				return order.Compare([]byte(text), []byte(k[1])) != cmp.Compare(rank, b.integer(k[2])) && orderDifference(typ.Collation, text, k[1]) != ""
			}) {
				b.exec("UPDATE written SET %s = NULL WHERE id = %d", s.column(), id)
				b.removed[s] = append(b.removed[s], s.values[id-2])
			} else {
				kept = append(kept, r)
			}
		}
	}
}

// alphabets have the characters from which the words of TestCollations are made.
var alphabets = []string{
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", "aAb019", "aAb1 -_.,'/", "a !\"#$%&()*+:;<=>?@[\\]^`{|}~", "a€£©°–’«😀",
	"aAáàâäÄãåÅeEéèêëÉ", "oOöÖøØóõuUüÜyY", "aeæÆoœŒsSßẞ", "cCçčdđðlłnñzžżtþvw", "iIíıİj", "e\u0301\u0300éè", "1²½２aａﬁfi",
	"αάΑβσςΣω", "аАбеёЁийяіїґ", "אבגךכ", "اأبتة", "कखगािी", "กขเแา", "あアかがカー", "日本語中文一", "가각나한", "aαаאاकกあ日가1",
}

// TestCollations compares the order, the equality and the lower case of many texts with those of Postgres.
func TestCollations(t *testing.T) {
	db := devstack.Postgres(t)
	collations := []string{`"C"`, `"en-US-x-icu"`, "caseless", "accentless", "swedish", "phonebook", "numbered", "english"}
	var columns []string
	for i, name := range collations {
		columns = append(columns, fmt.Sprintf("c%d text COLLATE %s", i, name))
	}
	db.Exec(ownTypes, "CREATE TABLE words (id integer PRIMARY KEY, "+strings.Join(columns, ", ")+")")
	conn, err := cdc.Connect(t.Context(), cdc.Config{URL: db.URL()})
	must(t, err)
	defer conn.Close(t.Context())
	catalog, err := cdc.LoadCatalog(t.Context(), conn, []string{"words"})
	must(t, err)

	r, each := rand.New(rand.NewPCG(testplan.Seed(t), 0)), 30
	if os.Getenv("LANTERNIST_VALUES") == "all" {
		each = 150
	}
	var corpus []string
	for _, letters := range alphabets {
		corpus = append(corpus, strings.Split(letters, "")...)
		for range each {
			corpus = append(corpus, words(letters, 3)(r))
		}
	}
	slices.SortStableFunc(corpus, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	corpus = slices.Compact(corpus)
	for i, name := range collations {
		t.Run(name, func(t *testing.T) {
			rows, err := db.Conn(t.Context()).Query(t.Context(), fmt.Sprintf(`SELECT w, dense_rank() OVER (ORDER BY w COLLATE %[1]s), lower(w COLLATE %[1]s)
				FROM unnest($1::text[]) WITH ORDINALITY u(w, n) ORDER BY n`, name), corpus)
			must(t, err)
			judged, err := pgx.CollectRows(rows, pgx.RowToStructByPos[judgedText])
			must(t, err)
			compareTexts(t, &catalog[0].Columns[i+1].Type, judged)
		})
	}
}

// judgedText is a text with what Postgres says about it.
type judgedText struct {
	Text  string
	Rank  int
	Lower string
}

func compareTexts(t *testing.T, typ *row.Type, texts []judgedText) {
	order, err := sqlvalue.OrderOf(typ)
	must(t, err)
	equality, err := sqlvalue.EqualityOf(typ)
	must(t, err)
	listed, unlisted := map[string]int{}, map[string][]string{}
	differs := func(what, reason string, texts ...string) {
		if reason != "" {
			listed[reason]++
		} else {
			unlisted[what] = append(unlisted[what], fmt.Sprintf("%q", texts))
		}
	}
	keys, canonical := make([][]byte, len(texts)), make([]string, len(texts))
	for i, a := range texts {
		keys[i], _ = order.AppendKey(nil, []byte(a.Text))
		canonical[i] = string(equality.Append(nil, []byte(a.Text)))
		if string(sqlvalue.LowerCasing(typ).AppendLower(nil, []byte(a.Text))) != a.Lower {
			differs("lower case", caseDifference(typ.Collation, a.Text), a.Text, a.Lower)
		}
		for j, b := range texts[:i] {
			if (canonical[i] == canonical[j]) != (a.Rank == b.Rank) {
				differs("equality", equalityDifference(typ.Collation, a.Text, b.Text), b.Text, a.Text)
			} else if bytes.Compare(keys[i], keys[j]) != cmp.Compare(a.Rank, b.Rank) {
				differs("order", orderDifference(typ.Collation, a.Text, b.Text), b.Text, a.Text)
			}
		}
	}
	t.Logf("%d texts; listed differences: %v", len(texts), listed)
	for what, found := range unlisted {
		slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(len([]rune(a)), len([]rune(b))) })
		t.Errorf("%d differences of %s that the manual does not list, such as %s", len(found), what, found[:min(len(found), 40)])
	}
}
