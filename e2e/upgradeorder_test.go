package e2e

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/faultpoint"
	"github.com/lanternist/lanternist/internal/testing/harness"
)

const codesView = `view: %s
values: sql
from: codes
fields:
  code:
  early: {cel: "row.code < '1-A'"}
  kin: {many: codes, on: {kind: kind}, order_by: code, fields: [code]}
%s
`

// Up to 0.5.0, "1a" came before "1-A". A generation of then keeps that order in keys, lists and expressions, also for
// new rows, until its successor is promoted.
func upgradeKeepsOrder(t *testing.T, binary string) {
	database := devstack.Postgres(t)
	database.Exec(`CREATE COLLATION english (locale = 'en_US.utf8');
		CREATE TABLE codes (id int PRIMARY KEY, kind int DEFAULT 1, code text COLLATE english);
		INSERT INTO codes (id, code) VALUES (1, '1a'), (2, '1-A'), (3, '12a')`)
	projectors := map[string]string{"plain": "search", "worded": "search", "stored": "postgres"}
	s := &pausable{binary: harness.Binary(t), holds: t.TempDir(), installation: install(t, options{
		database: database, tables: []string{"public.codes"}, more: "postgres: {url: \"${DATABASE_URL}\"}\n",
	})}
	s.withoutEdition()
	s.put("plain", fmt.Sprintf(codesView, "plain", "search: {}"))
	s.put("worded", fmt.Sprintf(codesView, "worded", "search: {}\ntext: {language: english}"))
	s.put("stored", fmt.Sprintf(codesView, "stored", "postgres: {}"))
	expect := func(order, fromBound, early string) {
		t.Helper()
		for view := range projectors {
			for filter, want := range map[string]string{"": order, `code>="1-A"`: fromBound, "early:true": early} {
				codes, lists := s.sortedCodes(view, filter)
				if codes != want || lists != order {
					t.Errorf("%s with the filter %q has %s, and the list %s; want %s and %s", view, filter, codes, lists, want, order)
				}
			}
		}
	}
	d := s.startBinary(binary)
	d.ready()
	expect("12a 1a 1-A", "1-A", "12a 1a")
	d.stop()

	for view, sink := range projectors {
		s.hold(view+"."+sink, "rebuild", "filling")
	}
	d = s.running()
	database.Exec("INSERT INTO codes (id, code) VALUES (4, '2-B'), (5, '2b')")
	expect("12a 1a 1-A 2b 2-B", "1-A 2b 2-B", "12a 1a")
	for range projectors { // the daemon may build one generation at a time
		devstack.Eventually(t, reachWithin, func() error { return s.releaseAny(projectors) })
	}
	devstack.Eventually(t, reachWithin, func() error {
		for projector, live := range s.status().generations() {
			if live != 2 {
				return fmt.Errorf("%s is not rebuilt:\n%s", projector, d.Tail(10))
			}
		}
		return nil
	})
	expect("12a 1-A 1a 2-B 2b", "1-A 1a 2-B 2b", "12a")
}

// releaseAny lets one held rebuild continue. sinks has the sink of each view.
func (s *pausable) releaseAny(sinks map[string]string) (err error) {
	for view, sink := range sinks {
		if err = os.Remove(filepath.Join(s.holds, faultpoint.HoldFile(view+"."+sink, "rebuild", "filling")+".held")); err == nil {
			break
		}
	}
	return err
}

// sortedCodes returns the codes that a search finds, and those in the list of its first document.
func (in *installation) sortedCodes(view, filter string) (found, listed string) {
	in.t.Helper()
	type coded struct {
		Code string
		Kin  []coded
	}
	var page struct{ Documents []struct{ Document coded } }
	parameters := url.Values{"sort": {"code"}, "after": {in.position()}}
	if filter != "" {
		parameters.Set("filter", filter)
	}
	check(in.t, in.get("/v1/views/"+view+"/search?"+parameters.Encode(), &page))
	var codes, kin []string
	for _, d := range page.Documents {
		codes = append(codes, d.Document.Code)
	}
	if len(codes) > 0 {
		for _, k := range page.Documents[0].Document.Kin {
			kin = append(kin, k.Code)
		}
	}
	return strings.Join(codes, " "), strings.Join(kin, " ")
}
