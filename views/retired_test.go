package views

import (
	"fmt"
	"strings"
	"testing"
)

const restrictedOrders = "view: v\nfrom: orders\nfields: {id: , status: , odd: {cel: row.id % 2}}\nwhere: row.status > 'a'\nsearch: {}\n" +
	"access: [{rule: r, rows: {odd: user.odd}, fields: all}]\n"

func TestFileWithAnotherEditionIsRefused(t *testing.T) {
	for _, line := range []string{"edition: 2026", "edition: 2028", "edition:", "edition: [2027]", "values: text"} {
		_, err := Parse("v.yaml", []byte(restrictedOrders+line))
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "v.yaml:7: ") || !strings.Contains(got, "remove the line") ||
			!strings.Contains(got, `"Upgrade" in CHANGELOG.md`) || strings.Contains(got, "\n") {
			t.Errorf("%s: %s", line, got)
		}
	}
}

func TestStoredTextsOpenWithAnyEdition(t *testing.T) {
	want := compileView(t, restrictedOrders)
	for _, line := range []string{"", "edition: 2026\n", "edition: 2027\n", "values: sql\nedition: 2026\n"} {
		stored := line + want.Source()
		if got := RepairSource(stored); got != want.Source() {
			t.Errorf("%s is repaired to\n%s", stored, got)
		}
		for _, text := range []string{stored, stored + "# aliases 1: {}\n"} {
			defs, err := ParseStored("stored", text)
			if err != nil {
				t.Fatal(err)
			}
			if list, err := Compile(defs, catalog); err != nil || !list[0].Same(want) || list[0].Stored() != want.Stored() {
				t.Errorf("%s is another view: %v", text, err)
			}
			// End users keep reading the generation of such a text while it is replaced.
			if drift := want.Declared().Drift(defs[0]); drift.Documents || len(drift.Compared)+len(drift.Shown) > 0 {
				t.Errorf("%s: the drift is %+v", text, drift)
			}
		}
		if defs, err := ParseStoredFile("stored", line+restrictedOrders); err != nil || defs[0].Text() != want.Declared().Text() {
			t.Errorf("the file with %q: %v", line, err)
		}
	}
}
