package daemon

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestCompileViewsRefusesPersonalGroupKeys(t *testing.T) {
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	people := &row.Schema{ID: 1, OID: 1, Namespace: "public", Name: "people", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: text}, {Name: "email", Type: text}, {Name: "country", Type: text},
	}}
	cfg := &config.Config{Redis: &config.Redis{}, Privacy: &config.Privacy{Subjects: map[string]map[string]config.Personal{
		"person": {"public.people": {ID: "id", Columns: []string{"email"}}},
	}}}
	compile := func(key string) error {
		defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: people\ngroup_by: ["+key+"]\nfields: {n: {count: rows}}\ncache: {}\n"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = CompileViews(cfg, defs, []*row.Schema{people})
		return err
	}
	if err := compile("country"); err != nil {
		t.Error(err)
	}
	if err, want := compile("email"), `v.yaml:3: column "email" of public.people is personal`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
