package postgres

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// hint returns the line that a search advises, or "".
func (l liveTable) hint(ctx context.Context, request string) string {
	var hint query.Hint
	hint.Store(new(""))
	if _, err := l.Searcher().Search(query.WithHint(ctx, &hint), l.query(request)); ctx.Err() == nil {
		succeeds(l.t, err)
	}
	_, line, _ := strings.Cut(*hint.Load(), ": ")
	return line
}

func TestPostgresUsesHintedIndexes(t *testing.T) {
	view := func(line string) *views.View {
		return tableView(t, "id integer, status text, total numeric, customer integer, name text, gift boolean, tags integer[], day date, own integer",
			"fields: {status: {as: keyword}, total: , customer: , name: , gift: , tags: , day: , own: }\n"+line)
	}
	base := view("postgres: {indexes: [own]}")
	l := liveWith(t, base)
	l.client.slow = 0
	if got := l.hint(t.Context(), "sort=total"); got != "" {
		t.Errorf("an empty view needs %s", got)
	}
	_, err := l.client.pool.Exec(t.Context(), `INSERT INTO lanternist_views._t_1 (_id, _version, _doc, _long, status, total, customer, name, gift, tags, day, own)
SELECT i, 1, json_build_object('pad', repeat('x', 200)), false, 's' || i % 3, i * 7919 % 10007, i % 499, 'n' || i % 53, i % 2 = 0, ARRAY[i % 701],
  date '2000-01-01' + i % 3001, i % 1009 FROM generate_series(1, 30000) AS i`)
	succeeds(t, err)
	succeeds(t, l.Prepare(t.Context(), 1))
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for request, want := range map[string]string{
		"filter=status:s1&sort=-total": "[status, total]", "filter=customer:7": "customer", "filter=tags:7": "tags", "filter=total<50": "total",
		"sort=day": "", "filter=own:7&sort=total": "", "filter=total>50": "", "filter=-customer:7": "", "sort=total,name": "", "q=x&sort=total": "",
	} {
		if want != "" {
			want = "postgres: {indexes: [own, " + want + "]}"
		}
		l.live.Store(nil) // so that the expired search finds a new record
		for _, ctx := range []context.Context{t.Context(), expired} {
			if got := l.hint(ctx, request); got != want {
				t.Errorf("%s (%v): got %q, want %q", request, ctx.Err(), got, want)
			}
		}
	}
	if len(l.Warnings()) != viewHintsMax {
		t.Errorf("warnings: %q", l.Warnings())
	}

	sorted := l.relabeled(view("postgres: {indexes: [[status, total]]}"))
	succeeds(t, sorted.KeepIndexes(t.Context(), ownsAll))
	if plan := sorted.explain("filter=status:s1&sort=-total"); !regexp.MustCompile(`Limit\s+->  Index (Only )?Scan Backward using _t_1_i`).MatchString(plan) {
		t.Errorf("the page is not read in the order of the index:\n%s", plan)
	}
	succeeds(t, sorted.relabeled(base).KeepIndexes(t.Context(), ownsAll))

	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	filters := strings.Fields("status:s1 status:s1,s2 -status:s0 total<200 total>100 customer:7 customer:7,8 customer<100 name:n5 name:n1* gift:true tags:7 day:2003 day>2001 own<500")
	sorts := strings.Fields("total -total name -day customer status total,name tags")
	for range 25 {
		random.Shuffle(len(filters), func(i, j int) { filters[i], filters[j] = filters[j], filters[i] })
		request := "filter=" + strings.Join(filters[:random.IntN(4)], " ")
		if random.IntN(4) > 0 {
			request += "&sort=" + sorts[random.IntN(len(sorts))]
		}
		line := l.hint(t.Context(), request)
		if line == "" {
			continue
		}
		next := l.relabeled(view(line))
		succeeds(t, next.KeepIndexes(t.Context(), ownsAll))
		index := ask(t, l.client.pool, `SELECT relname::text FROM pg_class WHERE relname ~ '^_t_1_i\d' ORDER BY length(relname) DESC, relname DESC LIMIT 1`)
		if plan := next.explain(request); !slices.Contains(strings.Fields(plan), index) {
			t.Errorf("%s does not use %s of %s:\n%s", request, index, line, plan)
		}
		if again := next.hint(t.Context(), request); again != "" || len(next.Warnings()) > 0 {
			t.Errorf("%s with %s: hint %q, warnings %q", request, line, again, next.Warnings())
		}
		succeeds(t, next.relabeled(base).KeepIndexes(t.Context(), ownsAll))
	}
}

func TestHintsAreBounded(t *testing.T) {
	for i := range 2 * hintsMax {
		rememberHint(hint{text: fmt.Sprint(i)})
	}
	if rememberHint(hint{text: fmt.Sprint(hintsMax)}) || len(recentHints.list) != hintsMax {
		t.Errorf("a hint was repeated, or there are %d", len(recentHints.list))
	}
}
