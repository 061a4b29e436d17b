package envelopes_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
)

func TestRuleFailsOnlyForTheColumnsThatWereUnused(t *testing.T) {
	for _, switches := range []int{1, 2} { // total is unused, or is being loaded
		partial := new(*orders)
		partial.Columns = slices.Clone(orders.Columns)
		partial.Columns[3].Switches = switches
		change := update(partial, []any{1, 7, "draft", nil}, []any{1, 7, "paid", nil})
		if switches == 2 {
			change.Before = row.New(append(change.Before.Values(nil)[:3], row.Value{Kind: row.Unchanged})...)
		}
		for text, fails := range map[string]bool{
			"data: {a: \"'status' in changed\"}": false, "data: {a: has(before.status)}": false,
			"data: {a: \"'total' in changed\"}": true, "data: {a: has(before.total)}": true,
			"data: {a: changed}": true, "data: {a: before.total}": true, "data: before": true,
			"data: {a: after.id}\nwith: {b: {rows: public.orders, on: {total: id}, data: {id: row.id}}}": switches == 1,
		} {
			cfg := envelopes.Config{Rules: rules(t, "event: order.seen\non: {public.orders: update}\n"+text)}
			got := said(t, cfg, tables{partial}, transaction(1, change))
			if (len(got) == 1) != fails || strings.Contains(string(got[0].Metadata), "column total is not known") != fails {
				t.Errorf("%d switches, %s: %d events, %s", switches, text, len(got), got[0].Metadata)
			}
		}
	}
}

func TestRuleSendsNoSecret(t *testing.T) {
	marked := new(*orders)
	marked.Columns = slices.Clone(orders.Columns)
	marked.Columns[2].Secret = true
	change := update(marked, []any{1, 7, "hush-1", nil}, []any{1, 7, "hush-2", nil})
	for text, want := range map[string]struct{ made, refused bool }{
		"when: after.status != before.status\ndata: after":                            {made: true},
		"data: {a: has(after.status), b: \"'status' in changed\"}":                    {made: true},
		"data: {a: after.status}":                                                     {refused: true},
		"subject: before.status + 'x'\ndata: {a: after.id}":                           {refused: true},
		"data: {a: '[after].map(r, r.status)'}":                                       {},
		"data: {a: after.id}\nwith: {b: {rows: public.orders, on: {status: status}}}": {made: true},
	} {
		cfg := envelopes.Config{Rules: rules(t, "event: order.seen\non: {public.orders: update}\n"+text)}
		got := said(t, cfg, tables{marked}, transaction(1, change))
		if refusals := cfg.Rules[0].Refusals([]*row.Schema{marked}); (len(got) == 2) != want.made || (len(refusals) > 0) != want.refused {
			t.Errorf("%s: %d events, %s, refusals %v", text, len(got), got[0].Metadata, refusals)
		}
		for _, e := range got {
			if sent := string(e.AppendJSON(nil)); strings.Contains(sent, "hush") {
				t.Errorf("%s: %s", text, sent)
			}
		}
	}
}
