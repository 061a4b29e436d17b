package callers

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/views"
)

func parseOne(t *testing.T, name, text string) *views.Definition {
	t.Helper()
	defs, err := views.Parse(name+".yaml", []byte("view: "+name+"\nfrom: t\npostgres:\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	return defs[0]
}

func claimingTeam(view string) *config.Access {
	return &config.Access{Keys: map[string]config.AccessKey{"k": {ClaimsFrom: &config.AccessClaimsFrom{View: view, Claims: []string{"team"}}}}}
}

const (
	sameTeam, otherTeam = "fields: {id: , team: , note: {column: text}}\n", "fields: {id: , team: {column: unit}, note: }\n"
	earlierFields       = "fields: {id: , team: , note: }\n"
	byTeam              = "access: [{rule: r, rows: {team: user.team}, fields: all}]"
)

func TestGroup(t *testing.T) {
	for _, c := range []struct{ member, task, rule, want string }{
		{otherTeam, otherTeam, byTeam, "member task"},
		{sameTeam, otherTeam, byTeam, ""},
		{otherTeam, sameTeam, byTeam, ""},
		{otherTeam, otherTeam, "access: [{rule: r, rows: {team: user.org}, fields: all}]", ""},
		{otherTeam, otherTeam, "", ""},
	} {
		got := Group(claimingTeam("member"), []Change{
			{parseOne(t, "task", c.task+c.rule), parseOne(t, "task", earlierFields)},
			{parseOne(t, "member", c.member), parseOne(t, "member", earlierFields)},
		})
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// The rule keeps its text, but its claim comes from another view, which may have other ids.
func TestNoStandInForMovedClaim(t *testing.T) {
	served, file := parseOne(t, "task", earlierFields+byTeam), parseOne(t, "task", otherTeam+byTeam)
	a := &Control{}
	a.rules.Store(&ruleSets{})
	a.claimed.Store(new(claimedFields(claimingTeam("member"))))
	a.SetRules([]*views.Definition{served}, nil)
	for view, wantsStandIn := range map[string]bool{"member": true, "seat": false} {
		found, problems := a.Grants().StandIns(claimingTeam(view), []*views.Definition{file}, []*views.Definition{served})
		if (found["task"] != "") != wantsStandIn || len(problems["task"]) > 0 == wantsStandIn {
			t.Errorf("claims from %s: got %v and %q", view, found, problems)
		}
	}
}
