package domain

import (
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/row"
)

// The rows have a definition that a release has stored. Only the present one has the labels and the base.
func TestRuleComparesAsPostgres(t *testing.T) {
	then := &row.Schema{Namespace: "public", Name: "tickets", Key: []int{0}, Columns: []row.Column{
		{Name: "owner", Type: row.Type{OID: 1, Name: "email", Class: row.String}},
		{Name: "level", Type: row.Type{OID: 2, Name: "level", Class: row.Enum}},
		{Name: "due", Type: row.Type{OID: 3, Name: "date", Class: row.Date}},
	}}
	now := *then
	now.Columns = append([]row.Column{}, then.Columns...)
	now.Columns[0].Type.Base, now.Columns[1].Type.Labels = "citext", "low\x00high\x00"
	owner, level, due := "Ann", "low", "infinity"
	ev := &event.Event{Op: event.Insert, Schema: then, After: row.Of(&owner, &level, &due)}
	for when, want := range map[string]bool{
		"after.owner == 'ann'": true, "after.level >= 'high'": false, "after.level != before.level": true,
		"after.due > timestamp('2026-01-01T00:00:00Z')": true,
	} {
		rule := &Rule{when: expression{text: when}}
		rule.data.text = "after.owner"
		compiled, mistakes := rule.compile(then, &now)
		if len(mistakes) > 0 {
			t.Fatal(mistakes)
		}
		if _, made, err := (&Translator{}).apply(t.Context(), compiled, ev, variablesOf(ev)); made != want || err != nil {
			t.Errorf("%s: %t, %v", when, made, err)
		}
	}
	rule := &Rule{Table: "public.tickets", when: expression{text: "after.level == 'hihg'", line: 4}}
	if warnings := rule.Warnings([]*row.Schema{&now}); len(warnings) != 1 || warnings[0].Line != 4 {
		t.Errorf("warnings: %v", warnings)
	}
}
