package daemon_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestFollowLacksOnlyNames(t *testing.T) {
	items := &row.Schema{
		OID: 1, Namespace: "public", Name: "items", Key: []int{0}, Unsent: []row.Unsent{{Name: "pin", Number: 2, Excluded: true}},
		Columns: []row.Column{{Name: "id", Number: 1, Type: row.Type{OID: 23, Name: "integer", Class: row.Int}}},
	}
	for text, want := range map[string]bool{
		"fields: [color]": true,
		"fields: [ids]":   true,
		"fields: {n: {cel: row.color + 1}, m: {cel: doc.n}}":                            true,
		"fields: [id]\nwhere: row.ids > 1":                                              true,
		"fields: {s: {many: stamps, on: {item: id}, fields: [id]}, n: {count: s}}":      true,
		"fields: {s: {many: items, on: {parent: id}, fields: [id]}, n: {sum: s.price}}": true,
		"fields: [color]\naccess: [{rule: r, rows: {color: user.c}, fields: [color]}]":  true,
		"fields: {s: {many: unlisted, on: {item: id}, fields: [id]}}":                   false,
		"fields: [pin]":                         false,
		"fields: {n: {cel: row.pin}}":           false,
		"fields: {color: , n: {cel: row.id +}}": false,
		"fields: [id]\naccess: [{rule: r, rows: {color: user.c}, fields: all}]": false,
	} {
		defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: items\npostgres:\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err = views.Compile(defs, []*row.Schema{items}); err == nil || follow.LacksOnlyNames(err, []string{"items", "public.stamps"}) != want {
			t.Errorf("%s: want %v for: %v", text, want, err)
		}
		reason, lacksListed := follow.Explain(err, []string{"items", "public.stamps"}).Error(), strings.Contains(err.Error(), `table "stamps" is not`)
		if want && strings.Contains(reason, "source.tables") ||
			lacksListed != strings.Contains(reason, `table "stamps" does not exist`) || !lacksListed && reason != err.Error() {
			t.Errorf("%s: the reason is %q, for: %v", text, reason, err)
		}
	}
}
