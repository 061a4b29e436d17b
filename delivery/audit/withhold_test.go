package audit

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/store/privacy"
)

func TestWithheldColumnsLeaveTheIndex(t *testing.T) {
	w := newWorld(t, Config{})
	for id := range pageMost { // the order is on the second page
		w.commit("2026-11-01T00:00:00Z", insert(customers, 100+id, "hush-country", "kept"))
	}
	w.commit("2026-11-02T00:00:00Z", insert(customers, 42, "hush-country", "ann"))
	w.commit("2026-12-01T00:00:00Z", update(customers, values(43, "hush-country", "old"), values(43, "new-country", "new-country")))
	w.commit("2026-12-02T00:00:00Z", insert(orders, 1, 43, "1", `{"country": "kept"}`), insert(parcels, 7, 1, 43, "hush-address"))
	w.run()
	w.forget(ann)
	_, err := w.Erase(t.Context(), ann)
	must(t, err)

	declared, err := envelopes.ParseRules("rules.yaml", []byte(rules))
	must(t, err)
	withheld := Withheld{{"public.customers", "country"}: nil, {"public.parcels", "address"}: nil, {"public.orders", "note"}: {orders.Version}}.WithRules(declared)
	w.Withheld = func() Withheld { return withheld }
	read := w.found(Query{})
	must(t, w.Withhold(t.Context(), withheld, withheld.Names()))
	must(t, w.refresh(t.Context()))
	stored := w.raw(http.MethodPost, "/"+w.pattern()+"/_search", map[string]any{"size": 1000})
	for _, text := range []string{strings.Join(read, "\n"), stored} {
		if strings.Contains(text, "hush") || !strings.Contains(text, `"data":{"to":null}`) || !strings.Contains(text, `"note":{"country":`) ||
			!strings.Contains(text, `"after":{"id":100,"email":"kept"},"before_complete":false,"changed":null,"omitted":["country"]}`) {
			t.Errorf("a withheld value is left, or another one is gone:\n%s", text)
		}
	}
	if w.Withheld = nil; !slices.Equal(w.found(Query{}), read) {
		t.Errorf("the index has %q, want what was read before: %q", w.found(Query{}), read)
	}
	if found, err := w.Find(t.Context(), privacy.Subject{Kind: "customer", ID: "100"}); err != nil || found.Counts[0].N != 1 {
		t.Errorf("an erasure finds %+v, %v", found, err)
	}
}
