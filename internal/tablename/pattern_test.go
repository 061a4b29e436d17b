package tablename_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/tablename"
)

func TestMatchSchema(t *testing.T) {
	for _, c := range []struct {
		pattern, schema string
		want            bool
	}{
		{"public", "public", true},
		{"public", "public2", false},
		{"tenant_*", "tenant_a", true},
		{"tenant_*", "tenant_", true},
		{"tenant_*", "tenantXa", false},
		{"*_eu", "shop_eu", true},
		{"*_eu", "shop_eu2", false},
		{"a*b*c", "abbc", true},
		{"a*b*c", "acb", false},
		{"ab*ba", "aba", false},
		{"*", "public", true},
		{"*", "lanternist", false},
		{"l*", "lanternist_views", false},
		{"lanternist", "lanternist", true},
	} {
		if got := tablename.MatchSchema(c.pattern, c.schema); got != c.want {
			t.Errorf("MatchSchema(%q, %q) = %v", c.pattern, c.schema, got)
		}
	}
}
