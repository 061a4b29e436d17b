package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// The settings are those that init wrote in 0.4.0.
func TestEditionReplacesTheSettingsOfInit(t *testing.T) {
	t.Parallel()
	s := newMirrorReads(t, mirrorSetup{})
	configure := func(inSource, inHTTP, more string) {
		s.writeVerbatim("lanternist.yaml", fmt.Appendf(nil, `postgres: {url: "${SINK_URL}"}
source: {url: "${SOURCE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.shelves, public.books], %[2]s}
http: {listen: %[3]q, %[4]s}
views: [views/*.yaml]
%[5]s`, s.slot, inSource, strings.TrimPrefix(s.base, "http://"), inHTTP, more))
	}
	configure("", "", "")
	s.writeVerbatim("views/book.yaml", []byte(mirrorBookView))
	s.want(t, 0, "source.on_gap changes from exit to recover", "check", "--edition", "2027")
	s.want(t, 0, "view book is rebuilt", "check", "--edition", "2027")

	configure("schema_change: follow, spool: 4GiB, on_gap: recover", "wait_for: mirror", "mirror: {index_columns: true}\nsnapshot: {range_rows: 1000000}")
	s.writeVerbatim("views/book.yaml", []byte(mirrorBookView+"values: sql\n"))
	d := s.running()
	s.readBook(fromSink)
	s.want(t, 0, "2027\n  apply lets files wait", "check", "--edition", "2027")          // no setting comes before it
	s.want(t, 0, "  sync with ids waits for the sink\n\n", "check", "--edition", "2027") // and no view after it
	d.stop()

	configure("", "", "edition: 2027")
	s.writeVerbatim("views/book.yaml", []byte(mirrorBookView))
	next := s.running()
	s.readBook(fromSink)
	s.want(t, 0, "", "apply", "--wait")
	if written, loads := s.writtenDocuments()["book"], strings.Count(d.Log()+next.Log(), "load started"); written != 0 || loads != 1 {
		t.Errorf("%d documents were written again, and both daemons have started %d loads", written, loads)
	}

	s.blockSink()
	s.readBook(nil).wantFrom(t, "mirror", `{"title":"Book 1","rank":"1","shelf":"Shelf 2"}`)
	body := fmt.Sprintf(`{"token": %q, "ids": ["40"], "wait": "200ms"}`, s.position())
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.base+"/v1/views/book/sync", strings.NewReader(body))
	check(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusGatewayTimeout {
		t.Errorf("sync has answered %s before the sink had the write", response.Status)
	}
	s.release(mirrorBookSink, "write")

	s.writeVerbatim("views/share.yaml", []byte(`{view: share, from: shelves, postgres: {}, fields: {part: {cel: "1.0 / double(row.id - 1)"}}}`))
	s.want(t, 0, "division by zero", "apply", "--wait")
}
