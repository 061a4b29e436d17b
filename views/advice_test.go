package views

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestAdviceForCommonMistakes(t *testing.T) {
	tables := []*row.Schema{table(1, 1, "posts", "*id int", "parent_id int", "name text")}
	for fields, want := range map[string]string{
		`<<: {id: }`:                        "anchors work, but merges do not",
		`a: {<<: {column: id}}`:             "anchors work, but merges do not",
		`a: {cel: in stock}`:                `put quotes around text: "'in stock'"`,
		`a: {cel: "https://example.com/a"}`: `put quotes around text: "'https://example.com/a'"`,
		`a: {cel: EUR}`:                     `put quotes around it: "'EUR'"`,
		`a: {one: posts, on: {id: "coalesce(parent_id, id)"}, value: name}`: "give each column its own join",
		// the advice for that join
		`parent: {one: posts, on: {id: parent_id}, fields: [name]}, a: {cel: "coalesce(doc.parent.name, row.name)"}`: "<nil>",
	} {
		defs, parsing := Parse("v.yaml", []byte("{view: v, search: , from: posts, fields: {"+fields+"}}"))
		_, err := Compile(defs, tables)
		if got := fmt.Sprint(errors.Join(parsing, err)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", fields, got, want)
		}
	}
}
