package privacy_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

func TestSubjectsOfTenants(t *testing.T) {
	users, halfMade := table(1, "users", "id", "email"), table(2, "users", "number")
	users.Namespace, halfMade.Namespace = "t_a", "t_b"
	for _, c := range []struct {
		entry       string
		shared      bool
		kind, other string
	}{{"t_*.users", false, "t_a.user", "user"}, {"t_*.users", true, "user", "t_a.user"}, {"t_a.users", false, "user", "t_a.user"}} {
		r := privacy.Rules{"user": {c.entry: {ID: "id", Columns: []string{"email"}, Shared: c.shared}}}
		who, other := privacy.Subject{Kind: c.kind, ID: "1"}, privacy.Subject{Kind: c.other, ID: "1"}
		_, names, err := privacy.NewSealer(r, nil, nil).Without(event.Event{Schema: users, After: row.New(text("1"), text("a@b"))})
		if err != nil || !slices.Equal(names, []string{who.Name()}) {
			t.Errorf("%v: subjects %q, %v", c, names, err)
		}
		if r.Check(who) != nil || r.Current(who) != nil || r.Current(other) == nil || r.Check(privacy.Subject{Kind: "t_*.user", ID: "1"}) == nil {
			t.Errorf("%v: the wrong subjects are accepted", c)
		}
		if got := r.OtherNames(who, []*row.Schema{users}, onlyVersion{users}); !slices.Equal(got, []privacy.Subject{other}) {
			t.Errorf("%v: other names %v", c, got)
		}
		if len(r.Misfits([]*row.Schema{users, halfMade}, nil)) != 0 || len(r.Misfits([]*row.Schema{halfMade}, nil)) != 1 {
			t.Errorf("%v: want a misfit only if no tenant has the column", c)
		}
	}
}

type onlyVersion []*row.Schema

func (v onlyVersion) Versions(uint32) []*row.Schema { return v }

// An erasure replaces the copies of the mirror whose rules have another name.
func TestReleasedRulesKeepTheirName(t *testing.T) {
	sum := sha256.Sum256([]byte(`{"user":{"a.b":{"ID":"id","Prefix":"","Columns":["c"]}}}`))
	if got := (privacy.Rules{"user": {"a.b": {ID: "id", Columns: []string{"c"}}}}).Name(); got != fmt.Sprintf("%x", sum[:8]) {
		t.Errorf("the name is now %s", got)
	}
}
