package query

import (
	"errors"
	"strings"
	"testing"
)

func TestDateWithoutHyphensIsRefused(t *testing.T) {
	fields := CatalogOf([]FieldType{{Path: "released", Type: "date"}})
	const general = "such as 2026, 2026-01"
	for value, want := range map[string]string{
		"20260101": "write 2026-01-01", "202601": "write 2026-01", "20261301": general, "260131": general, "2026001": general,
		"-202601": general, "202601 BC": general, "20260101-12": general, "+123456789-01-01": general,
		"2026": "", "12026": "", "-9999": "", "294276-12": "", "+5874897-12-31": "", "now-20260101s": "",
	} {
		for _, op := range []Op{In, Lt} {
			_, err := fields.Plan(Query{Filters: []Filter{{Field: "released", Op: op, Values: []string{value}}}})
			if want == "" && err != nil || want != "" && (!errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s: %v, want %q", value, err, want)
			}
		}
	}
}
