package views

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnequalNullsAreNamed(t *testing.T) {
	for where, want := range map[string]string{
		"row.status != 'draft'":                       "row.status is null",
		"'draft' != doc.status":                       "doc.status is null",
		"row.customer_id != 1.5":                      "row.customer_id is null",
		"row.status != 'draft' && row.status != null": "",
		"row.status != 'draft' || row.status == null": "",
		"row.id != 1 && row.status == 'paid'":         "",
	} {
		v := compileView(t, fmt.Sprintf("{view: v, from: orders, search: , fields: [status], where: %q}", where))
		if !strings.Contains(fmt.Sprint(v.warnings), want) || (want == "") != (len(v.warnings) == 0) {
			t.Errorf("%s: warnings %v", where, v.warnings)
		}
	}
}
