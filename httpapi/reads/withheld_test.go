package reads

import (
	"testing"

	"github.com/lanternist/lanternist/store/deadletter"
)

func (w *liveWorld) Unwritten() (deadletter.Unwritten, error) {
	return w.letters.Unwritten("tickets.cache"), nil
}

func TestOutdatedDocumentIsWithheld(t *testing.T) {
	w := newRuledWorld(t, inPostgres, ticketsOf(adas("1"), adas("2")))
	w.park("1")
	for path, total := range map[string]int64{"?status=open&limit=1": 0, "?status=open&after=0/10": 0, "/search": 1, "/search?after=0/10": 1} {
		r := w.as("member", path).want(t, 200)
		if body := into[searchBody](t, r); len(body.Documents) != 1 || body.Documents[0].ID != "2" || body.Total != total {
			t.Errorf("%s: %s", path, r.body)
		}
	}
	w.as("reader", "/1").want(t, 503).code(t, "document_failed")
	w.as("member", "/1").want(t, 404)
}

func TestOutdatedDocumentIsWithheldFromLiveQueries(t *testing.T) {
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"))
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "tickets.cache", DocumentID: "1", Offset: 1 << 40}))
	for _, path := range []string{"/1", "?status=open", "?filter=status:open"} {
		w.follow("member", path).want("start []")
	}
}
