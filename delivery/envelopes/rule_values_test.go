package envelopes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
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
		compiled, mistakes := rule.compile(tableVersions{then: then, now: &now})
		if len(mistakes) > 0 {
			t.Fatal(mistakes)
		}
		if _, made, err := (&Translator{}).apply(t.Context(), compiled, ev, variablesOf(ev)); made != want || err != nil {
			t.Errorf("%s: %t, %v", when, made, err)
		}
	}
	rule := &Rule{Table: "public.tickets", when: expression{text: "after.level == 'hihg'", line: 4}}
	if refusals := rule.Refusals([]*row.Schema{&now}); len(refusals) != 1 || refusals[0].Line != 4 {
		t.Errorf("refusals: %v", refusals)
	}
}

func TestRuleComparesCitextInAnyCase(t *testing.T) {
	users := &row.Schema{Namespace: "public", Name: "users", Key: []int{0}, Columns: []row.Column{
		{Name: "email", Type: row.Type{OID: 1, Name: "email", Base: "citext", Class: row.String}},
	}}
	ev := &event.Event{Op: event.Update, Schema: users, Before: row.Of(new("ann")), BeforeComplete: true, After: row.Of(new("Ann"))}
	for _, c := range []struct {
		when string
		made bool
	}{
		{"before.email != after.email", false},
		{"string(before.email) != string(after.email)", true},
		{"lower(before.email) != lower(after.email)", false},
		{"before.email != after.email\nvalues: sql", false},
		{"before.email != after.email\nedition: 2027", false},
	} {
		rules, err := ParseRules("r.yaml", []byte("event: a.b\non: public.users\ndata: after\nwhen: "+c.when))
		if err != nil {
			t.Fatal(err)
		}
		compiled, _ := rules[0].compile(tableVersions{then: users})
		_, made, err := (&Translator{}).apply(t.Context(), compiled, ev, variablesOf(ev))
		warnings := append(rules[0].Warnings([]*row.Schema{users}), rules[0].Refusals([]*row.Schema{users})...)
		if made != c.made || err != nil || len(warnings) > 0 {
			t.Errorf("%s: %t, %v, %v", c.when, made, err, warnings)
		}
	}
}

func TestRuleWithAnotherEditionIsRefused(t *testing.T) {
	_, err := ParseRules("r.yaml", []byte("event: a.b\non: public.users\ndata: after\nedition: 2026"))
	if got := fmt.Sprint(err); !strings.HasPrefix(got, `r.yaml:4: edition: "2026" is not supported; remove the line`) || strings.Contains(got, "\n") {
		t.Error(got)
	}
}
