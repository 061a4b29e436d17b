package privacy_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/privacy"
)

func TestNewNamesStayPersonal(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	registry, err := schemas.Open(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	r := privacy.Rules{"user": {"t_*.users": {ID: "id", Columns: []string{"email"}}}}
	sealer := privacy.NewSealer(r, nil, registry)
	for _, step := range []struct {
		what                        string
		oid                         uint32
		schema, name, columns, want string
	}{
		{"as listed", 1, "t_a", "users", "id email nick", "email"},
		{"a tenant that is ahead", 2, "t_b", "people", "number mail nick", ""},
		{"renamed", 1, "t_a", "people", "number mail nick", "mail"},
		{"the tenant that was ahead", 2, "t_b", "people", "number mail nick", "mail"},
		{"a replaced table", 3, "t_a", "people", "number nick mail", "mail"},
		{"a replaced column", 3, "t_a", "people", "number nick old mail", "mail old"},
		{"no tenant", 4, "crm", "people", "number mail", ""},
		{"renamed outside the tenants", 4, "crm", "people", "number nick", ""},
		{"a new tenant", 5, "t_c", "people", "number mail nick", "mail"},
		{"another table", 6, "t_c", "shops", "number mail", ""},
	} {
		s := table(0, step.name, strings.Fields(step.columns)...)
		s.OID, s.Namespace = step.oid, step.schema
		if s, err = registry.Register(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.Columns(s, registry), " "); got != step.want {
			t.Errorf("%s: personal columns %q, want %q", step.what, got, step.want)
		}
		values := []row.Value{text("1"), text("a"), text("b"), text("c")}[:len(s.Columns)]
		says, err := sealer.HasPersonalData(s, s, row.New(values...), privacy.Subject{Kind: step.schema + ".user", ID: "1"})
		if personal := step.want != ""; err != nil || says != personal {
			t.Errorf("%s: belongs to its subject: %v, %v", step.what, says, err)
		}
		if misfits := r.Misfits([]*row.Schema{s}, registry); says && len(misfits) > 0 {
			t.Errorf("%s: %v", step.what, misfits)
		}
	}
}
