package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/test/devstack"
)

// compareReads checks each kind of read with a token, for each user at each node. Their order is random, because only
// the first ones find a daemon that is behind. After them, a read without a token must be right, too.
func (m *inboxModel) compareReads(token string) {
	var reads []func()
	var readers []inboxReader
	for _, user := range inboxUsers {
		for _, at := range m.nodes {
			r := inboxReader{m, at.withCredential(inboxJWT(m.t, user)), user, token}
			readers = append(readers, r)
			reads = append(reads, r.byID, r.byID, r.byWords, func() { r.search(oneOf(m.r, inboxWindows...)) })
			if m.cached {
				reads = append(reads, r.lookup)
			}
		}
	}
	for _, i := range m.r.Perm(len(reads)) {
		reads[i]()
	}
	r := oneOf(m.r, readers...)
	r.token = ""
	r.byID()
	r.byWords()
}

// inboxReader reads as one user at one node. The first answer to each request must be right.
type inboxReader struct {
	*inboxModel
	at          *installation
	user, token string
}

// inboxPage is the answer to a search or a lookup.
type inboxPage struct {
	Documents inboxTasks
	Total     int
	Facets    []struct {
		Values []struct {
			Value any
			Count int
		}
	}
}

func (r inboxReader) byID() {
	id := fmt.Sprint(1 + r.r.IntN(inboxTaskCount))
	want := r.tasks(r.user, "id = "+id, "id")
	if len(want) == 0 {
		r.read("/"+id, http.StatusNotFound)
	} else {
		r.require("/"+id, sameDocuments(documents{id: r.read("/"+id, http.StatusOK)}, want.bodies()))
	}
	r.covered[ifElse(len(want) == 0, "refused id", "visible id")]++
}

func (r inboxReader) lookup() {
	_, total := r.page(inboxLookup.request+"&limit=100", inboxLookup)
	r.cover("lookup found", total > 0)
}

func (r inboxReader) byWords() {
	r.cover("words found", r.search(inboxQuery{"?q=plan&sort=-id", "title LIKE 'Plan%'", "id DESC", inboxTaskCount}) > 0)
}

// search checks the first page, the total and a facet. It returns the total.
func (r inboxReader) search(q inboxQuery) int {
	field := oneOf(r.r, "status", "org")
	request := fmt.Sprintf("/search%s&size=%d&facets=%s", q.request, q.limit, field)
	page, total := r.page(request, q)
	got, want := map[string]int{}, r.facet(r.user, q.where, field)
	for _, facet := range page.Facets {
		for _, v := range facet.Values {
			got[fmt.Sprint(v.Value)] = v.Count
		}
	}
	if page.Total != total || !maps.Equal(got, want) {
		r.require(request, fmt.Errorf("the total is %d with %v, want %d with %v", page.Total, got, total, want))
	}
	r.cover("facet with several values", len(want) > 1)
	return total
}

// page checks the documents of an answer. It returns the answer, and the judge's number of matches.
func (r inboxReader) page(request string, q inboxQuery) (page inboxPage, total int) {
	r.require(request, json.Unmarshal(r.read(request, http.StatusOK), &page))
	matches := r.tasks(r.user, q.where, q.order)
	r.require(request, q.compare(page.Documents.ids(), page.Documents.bodies(), matches))
	return page, len(matches)
}

// read returns the body of an answer that must have a status. It asks again while a view is not available.
func (r inboxReader) read(request string, status int) []byte {
	target, err := url.Parse("/v1/views/tasks" + request)
	r.require(request, err)
	var a answer
	devstack.Eventually(r.t, reachWithin, func() (err error) {
		if r.token == "" {
			a, err = r.at.ask(http.MethodGet, target.Path, target.Query())
		} else {
			a, err = r.at.readAfter(target.Path, r.token, target.Query())
		}
		if err == nil && a.status == http.StatusServiceUnavailable {
			r.covered["unavailable"]++
			err = fmt.Errorf("%s at %s: %s", target, r.at.base, a.body)
		}
		return err
	})
	if a.status != status {
		r.require(request, fmt.Errorf("status %d, want %d: %s", a.status, status, a.body))
	}
	return a.body
}

func (r inboxReader) require(request string, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s reads %s/v1/views/tasks%s after %s: %v", r.user, r.at.base, request, r.token, err)
	}
}
