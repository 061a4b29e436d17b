package callers

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/views"
)

func TestStandInGrantsNothingNew(t *testing.T) {
	const (
		rule   = "access: [{rule: r, rows: {team: user.team}, fields: all}]"
		before = "fields: {id: , team: , rank: }\n"
		after  = "fields: {id: , team: {column: unit}, rank: {column: level}}\n"
	)
	parse := func(text string) []*views.Definition {
		defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: people\npostgres:\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		return defs
	}
	claiming := func(fields ...string) *config.Access {
		return &config.Access{Keys: map[string]config.AccessKey{"k": {ClaimsFrom: &config.AccessClaimsFrom{View: "v", Claims: fields}}}}
	}
	a, err := NewControl(&config.Config{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	served := parse(before + rule)
	a.section = claiming("team")
	a.claimed.Store(new(claimedFields(a.section)))
	a.SetRules(served, nil)
	for _, c := range []struct{ file, claim, problem string }{
		{after + rule, "id", ""},
		{after + "access: [{rule: own, rows: {id: user.id}, fields: all}]", "id", ""},
		{after + rule, "rank", "claims_from is new"},
		{after + "access: [{rule: r, rows: {rank: user.id}, fields: all}]", "id", "uses the field rank"},
		{after + `access: [{rule: r, when: 'user["team"] == 1', rows: all, fields: all}]`, "id", "rule r of view v is new"},
		{"fields: [id, unit]", "id", "lists the field team, which v.yaml lacks"},
	} {
		found, problems := a.Grants().StandIns(claiming("team", c.claim), parse(c.file), served)
		if (found["v"] != "") != (c.problem == "") || !strings.Contains(strings.Join(problems["v"], ";"), c.problem) {
			t.Errorf("%s: got %v and %q, want %q", c.file, found, problems, c.problem)
		}
	}
	a.SetRules(parse(after+rule), nil)
	if found, _ := a.Grants().StandIns(a.section, parse(after+rule), served); len(found) > 0 {
		t.Error("a definition stands in that end users could no longer read")
	}
}
