package reads

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/store/deadletter"
)

func (w *ruledWorld) Unwritten() (deadletter.Unwritten, error) {
	return w.letters.Unwritten("tickets.cache"), nil
}

func TestListsMarkOutdatedDocuments(t *testing.T) {
	w := newRuledWorld(t, inPostgres, ticketsOf(adas("1"), foreign("2")))
	check := func(caller, status, want string) {
		t.Helper()
		for _, path := range []string{"?status=", "?after=0/10&status=", "/search?sort=id&filter=status:", "/search?after=0/10&sort=id&filter=status:"} {
			body := into[searchBody](t, w.as(caller, path+status).want(t, 200))
			got := fmt.Sprintf("%d letters, %d notes", body.DeadLetters, len(body.Notes))
			for _, d := range body.Documents {
				got += fmt.Sprintf(", %s %t", d.ID, d.Outdated)
			}
			wantSame(t, caller+" "+path+status, got, want)
		}
	}
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "tickets.cache", DocumentID: "1", Offset: mirrorOffset, Class: deadletter.Unembedded}))
	check("reader", "open", "0 letters, 0 notes, 1 false, 2 false")
	w.park("2")
	check("reader", "open", "1 letters, 1 notes, 1 false, 2 true")
	check("reader", "closed", "1 letters, 1 notes")
	check("member", "open", "0 letters, 0 notes, 1 false")
}
