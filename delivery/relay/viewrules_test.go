package relay

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
)

func TestCheckForView(t *testing.T) {
	type object = map[string]any
	fields := []views.Field{{Name: "attributes"}, {Name: "customer", Children: []views.Field{{Name: "name"}}}}
	for _, c := range []struct {
		rules Rules
		want  string
	}{
		{Rules{When: "data.document.attributes.any == data.document.customer.name", Key: "data.id"}, ""},
		{Rules{When: "has(data.document.later) && data.document.later.n > 1"}, ""},
		{Rules{When: "data.after.total > 1"}, "when reads data.after, which"},
		{Rules{When: "data.document.customer.city.size() > 1"}, "data.document.customer.city, which"},
		{Rules{Key: `data["document"].attributes`}, "use data.id"},
		{Rules{Pattern: object{"detail": object{"$or": []any{object{"document": object{"no": []any{1}}}}}}}, "pattern reads data.document.no,"},
	} {
		if got := c.rules.CheckForView(fields); len(got) != min(1, len(c.want)) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%+v: %q, want %q", c.rules, got, c.want)
		}
	}
}
