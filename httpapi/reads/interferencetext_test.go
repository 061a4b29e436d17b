package reads

import (
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/searchbox"
)

// linkedTickets is the view of tickets with a hidden number, a nested list, JSON, parts of words and an
// alphabetical order.
var linkedTickets = strings.NewReplacer(
	"  revision:\n", "  revision:\n  cost: {column: revision}\n  links: {many: public.support_requests, on: {batch: batch}, fields: [status, revision, secret]}\n"+
		"  answers: {column: form, as: flattened}\n  grades: {column: form, as: flattened}\n",
	"search: {}", "search: {mappings: {links: {type: nested}}}\nalphabetical: {note: sv, secret: sv}\ncontains: [note, secret, links.status, links.secret]",
	"note, revision]", "note, revision, links.status, links.revision, answers]",
).Replace(ticketsYAML + withAlternatives(ticketRules))

// ticketLink is an element of the nested list.
type ticketLink struct {
	Status   string `json:"status"`
	Revision int    `json:"revision"`
	Secret   string `json:"secret"`
}

// visibleLinkedTickets is visibleTickets with links. The first ticket has what textSearches look for.
func visibleLinkedTickets(random *rand.Rand) tickets {
	rows := visibleTickets(random)
	for i, id := range slices.Sorted(maps.Keys(rows)) {
		t := rows[id]
		t.Note = oneOf(random, "Åsna ", "apple ", "Zebra ") + t.Note
		t.Answers = map[string]int{"score": 9 + i%4}
		for range random.IntN(3) {
			t.Links = append(t.Links, ticketLink{Status: oneOf(random, "open", "done"), Revision: random.IntN(3)})
		}
		if i == 0 {
			t.Status, t.Note = "open", t.Note+" keyboard paper tray"
			t.Links = []ticketLink{{Status: "open", Revision: 2}, {Status: "done"}}
		}
		rows[id] = t
	}
	return rows
}

// withHiddenWords is withHidden with costs, and with words in hidden fields and in the tickets of others.
func withHiddenWords(random *rand.Rand, visible tickets, words string) tickets {
	rows := withHidden(random, visible)
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		t := rows[id]
		t.Cost, t.Secret, t.Links = random.IntN(1000), t.Secret+words, slices.Clone(t.Links)
		t.Grades = map[string]int{"score": random.IntN(20)}
		if _, own := visible[id]; !own {
			t.Answers = map[string]int{"score": random.IntN(200)}
			t.Note, t.Links = t.Note+words, []ticketLink{{Status: oneOf(random, "open", marker), Revision: random.IntN(9)}}
		}
		for i := range t.Links {
			t.Links[i].Secret = marker + randomWords(random)
		}
		rows[id] = t
	}
	return rows
}

// misleadingWords would change the corrections of textSearches if they were visible.
const misleadingWords = " kebyoard kyebo papertray key board keyboart eyboa minikeyboards"

// textSearches are searches of a member, each with the view's boost and a part of its answer. Those that are not refused
// have hits.
var textSearches = []struct{ query, boost, want string }{
	{"text=kebyoard", "", `"corrected":"keyboard"`},
	{"text=kyebo&prefix=true", "", `"corrected":"keyboard"`},
	{"text=papertray&in=note", "", `"corrected":"paper tray"`},
	{"text=key+board", "", `"matched":"all"`},
	{"text=k&prefix=true&in=note,status", "", `"matched":"all"`},
	{"text=keyboard+marker", "", `"matched":"some"`},
	{"text=note&boost=revision", "", `"score"`},
	{"text=note", "revision", `"score"`},
	{"text=note&meaning=0.5", "cost", `"matched":"hybrid"`},
	{"text=note", "cost", `"score"`},
	{"text=note&boost=_none", "cost", `"score"`},
	{"text=ntoe&sort=-note", "", `"corrected":"note"`},
	{"text=note&filter=(status:open+|+tenant:other+|+-links.status:*)", "", `"matched":"all"`},
	{"text=note&filter=links{status:done}+links{revision>1}&facets=links.status", "", `{"value":"open"`},
	{"text=eyboa", "", `"matched":"all"`},
	{"text=eyboa+arke", "", `"matched":"some"`},
	{"text=note&filter=(note~EYBOA+|+links{status~pe})", "", `"matched":"all"`},
	{"text=note&filter=answers.score>9&stats=answers.score&ranges=answers.score:11&sort=-answers.score", "", `"max":12`},
	{"text=note&filter=secret~arke", "", refusedSearch},
	{"text=note&filter=-links{secret~a}", "", refusedSearch},
	{"text=note&filter=grades.score>9", "", refusedSearch},
	{"text=note&stats=grades.score", "", refusedSearch},
	{"text=note&boost=cost", "cost", refusedSearch},
	{"text=note&in=secret", "", refusedSearch},
	{"text=note&filter=(status:open+|+cost>500)", "", refusedSearch},
	{"text=note&filter=-links{secret:*}", "", refusedSearch},
}

const refusedSearch = `"status":422`

// mixedSearch returns the parameters of several of textSearches, and sometimes other words.
func mixedSearch(t *testing.T, random *rand.Rand) url.Values {
	mixed := url.Values{"facets": {"status"}, "meaning": {oneOf(random, "0", "0.5")}}
	for range 3 {
		if s := oneOf(random, textSearches...); s.want != refusedSearch {
			query, err := url.ParseQuery(s.query)
			must(t, err)
			maps.Copy(mixed, query)
		}
	}
	mixed.Set("text", randomWords(random)+" "+oneOf(random, mixed.Get("text"), oneOf(random, "markr", "mark", "opeen", "unanswered")))
	return mixed
}

// TestNonInterferenceOfText is TestNonInterference for text, meaning and the other parameters of a search page.
func TestNonInterferenceOfText(t *testing.T) {
	testplan.Subject(t, "views/access")
	seed := testplan.Seed(t)
	for name, sink := range map[string]ticketSink{"postgres": inPostgresWithVectors, "elasticsearch": inElasticsearch} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			visible := visibleLinkedTickets(random)
			var tuning atomic.Pointer[views.Tuning]
			open := func(hiddenWords string) *ruledWorld {
				return newRuledWorld(t, withMeaning(func(w *ruledWorld) *View {
					w.server.cfg.Tuning = func(string) searchbox.Tuning { return searchbox.NewTuning(*tuning.Load()) }
					return sink(w)
				}), withHiddenWords(random, visible, hiddenWords))
			}
			one, two := open(misleadingWords), open("")
			search := func(caller string, query url.Values, boost string) (string, []string) {
				tuning.Store(&views.Tuning{Boost: boost})
				maps.Copy(query, url.Values{"highlight": {"true"}, "size": {"12"}})
				a, ids := one.searchAs(caller, query)
				if b, _ := two.searchAs(caller, query); a != b || strings.Contains(a, marker) || strings.Contains(a, `"status":5`) {
					t.Fatalf("%s searches %s with text.boost %q:\none %s\ntwo %s", caller, query.Encode(), boost, a, b)
				}
				return a, ids
			}
			for _, s := range textSearches {
				query, err := url.ParseQuery(s.query)
				must(t, err)
				if seen, ids := search("member", query, s.boost); !strings.Contains(seen, s.want) || len(ids) == 0 && s.want != refusedSearch {
					t.Errorf("%s: want %s, got %s", s.query, s.want, seen)
				}
			}
			for range 16 {
				search(oneOf(random, "member", "member", "member", "guest"), mixedSearch(t, random), oneOf(random, "", "revision", "cost"))
			}
		})
	}
}
