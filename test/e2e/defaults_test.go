package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// The line edition: 2027 changes nothing, so a start without it builds and loads nothing.
func TestDefaultsNeedNoEdition(t *testing.T) {
	t.Parallel()
	s := newMirrorReads(t, mirrorSetup{})
	configure := func(line string) {
		s.write("lanternist.yaml", fmt.Appendf(nil, `postgres: {url: "${SINK_URL}"}
source: {url: "${SOURCE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.shelves, public.books]}
http: {listen: %[2]q}
views: [views/*.yaml]
%[3]s`, s.slot, strings.TrimPrefix(s.base, "http://"), line))
		s.write("views/book.yaml", []byte(mirrorBookView+line))
	}
	configure("edition: 2026")
	s.want(t, 2, `lanternist.yaml:5: edition: "2026" is not supported; remove the line`, "run")

	configure("edition: 2027")
	_, settings, _ := s.run("config")
	d := s.running()
	s.readBook(fromSink)
	d.stop()

	configure("")
	if _, got, _ := s.run("config"); got != settings || !strings.Contains(got, "schema_change: follow") {
		t.Errorf("the settings are\n%s\nand with the edition\n%s", got, settings)
	}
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

	s.write("views/share.yaml", []byte(`{view: share, from: shelves, postgres: {}, fields: {part: {cel: "1.0 / double(row.id - 1)"}}}`))
	s.want(t, 0, "division by zero", "apply", "--wait")
}
