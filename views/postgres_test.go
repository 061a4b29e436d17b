package views

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func compilePostgres(t *testing.T, section string) (*View, error) {
	t.Helper()
	defs, err := Parse("views/orders.yaml", []byte("view: orders\nfrom: orders\nfields: {id: , note: }\npostgres: "+section+"\n"))
	if err != nil {
		return nil, err
	}
	list, err := Compile(defs, []*row.Schema{{OID: 1, Namespace: "public", Name: "orders", Width: 2, Key: []int{0}, Columns: []row.Column{
		{Name: "id", Number: 1, Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}},
		{Name: "note", Number: 2, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}},
	}}})
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

func TestPostgresSection(t *testing.T) {
	view, err := compilePostgres(t, "{language: english, indexes: [note, [id, note]]}")
	if err != nil {
		t.Fatal(err)
	}
	if got := view.Postgres(); got.Language != "english" || len(got.Indexes) != 2 || !slices.Equal(got.Indexes[1], []string{"id", "note"}) {
		t.Errorf("options: %+v", got)
	}
	plain, err := compilePostgres(t, "{indexes: [note, [id, note]]}")
	if err != nil {
		t.Fatal(err)
	}
	if plain.Hash() == view.Hash() {
		t.Error("a change of the language does not change the definition")
	}
}

func TestPostgresSectionRefused(t *testing.T) {
	for section, want := range map[string]string{
		"{language: klingon}":                     "views/orders.yaml:4: language must be one of arabic, danish, dutch, english, ",
		"{language: English}":                     "language must be one of ",
		"{language: }":                            "language must be one of ",
		"{language: [english]}":                   "language must be one of ",
		"{languages: english}":                    `did you mean "language"?`,
		"{indexes: note}":                         "indexes must be a list",
		"{indexes: [notes]}":                      `did you mean "note"?`,
		"{indexes: [id,id,id,id,id,id,id,id,id]}": "up to 8 indexes",
	} {
		if _, err := compilePostgres(t, section); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", section, err, want)
		}
	}
}

func TestOtherIndexesRenewAView(t *testing.T) {
	earlier, err := compilePostgres(t, "{indexes: [note]}")
	if err != nil {
		t.Fatal(err)
	}
	for section, want := range map[string]bool{"{}": true, "{indexes: [id, note]}": true, "{language: english}": false, "{}\nwhere: row.id > 1": false} {
		if v, err := compilePostgres(t, section); err != nil || v.Renews(earlier) != want {
			t.Errorf("%s: want %t, error %v", section, want, err)
		}
	}
}
