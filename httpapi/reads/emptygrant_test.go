package reads

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

// rulesWithoutValue returns a rule for the member that compares a field with an expression, and a wider rule after it.
func rulesWithoutValue(field, expression string) string {
	return fmt.Sprintf(`access:
  - {rule: narrow, when: "user.role == 'member'", rows: {tenant: user.tenant, %s: %q}, fields: [id, status, note, revision]}
  - {rule: wide, rows: {tenant: user.tenant}, fields: all}
`, field, expression)
}

func TestRuleWithoutAValueReadsNothing(t *testing.T) {
	for name, sink := range map[string]ticketSink{"redis": inRedis, "postgres": inPostgres, "elasticsearch": inElasticsearch} {
		t.Run(name, func(t *testing.T) {
			w := newRuledWorld(t, sink, ticketsOf(adas("1"), foreign("2")))
			for _, c := range [][2]string{{"owner", "[]"}, {"owner", "''"}, {"note", "user.absent"}, {"revision", "user.id"}} {
				w.setRules(t, rulesWithoutValue(c[0], c[1]))
				wantSame(t, "by id", w.as("member", "/1").want(t, 404).problem(t).Detail, `view tickets has no document "1"`)
				w.as("member", "/1?after=0/10&wait_for=mirror").want(t, 404)
				found := len(into[syncAnswer](t, w.syncAs("member", `{"token":"0/10","ids":["1"]}`).want(t, 200)).Documents)
				if name != "elasticsearch" {
					found += len(into[lookupBody](t, w.as("member", "?status=open").want(t, 200)).Documents)
				}
				if found > 0 {
					t.Errorf("%s: sync and lookup return %d documents", c, found)
				}
				if name != "redis" {
					w.wantSearchesOfNothing(t)
				}
			}
		})
	}
}

// wantSearchesOfNothing compares the member's searches with those under a rule whose value no document has.
func (w *ruledWorld) wantSearchesOfNothing(t *testing.T) {
	t.Helper()
	tested := w.rules.Load()
	for _, text := range []string{"", "q=note&facets=status&stats=revision", "filter=revision:3&facets=revision&ignore_own_filter=revision"} {
		query, err := url.ParseQuery(text)
		must(t, err)
		w.setRules(t, rulesWithoutValue("owner", "'no such owner'"))
		want, _ := w.searchAs("member", query)
		w.rules.Store(tested)
		w.as("member", "/search?"+text).want(t, 200)
		got, _ := w.searchAs("member", query)
		wantSame(t, "search "+text, got, want)
	}
}

// A lookup that skipped the documents of others would get 422 if there are many.
func TestRuleWithoutAValueSkipsNothing(t *testing.T) {
	w := newRuledWorld(t, inMemory, nil)
	w.setRules(t, rulesWithoutValue("owner", "[]"))
	w.down.Store(new(query.ErrUnavailable))
	w.as("member", "?status=open").want(t, 200)
	w.setRules(t, "access: [{rule: r, rows: {any: [{owner: user.absent}, {note: user.absent}]}, fields: all}]")
	w.as("member", "?status=open").want(t, 200)
}

func TestRuleWithoutAValueFollowsNothing(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInPostgres)
	w.write(adas("1"))
	w.apply(t, rulesWithoutValue("owner", "[]"), nil)
	var streams []*liveClient
	for _, path := range []string{"", "/1", "?status=open", "?filter=status:open"} {
		streams = append(streams, w.follow("member", path).want("start []"))
	}
	witness := w.follow("manager", "/2").want("start []")
	w.write(adas("2"))
	witness.want("put 2")
	w.apply(t, ticketRules, nil)
	for _, c := range streams {
		c.want("end")
	}
}
