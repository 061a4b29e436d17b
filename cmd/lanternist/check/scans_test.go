package check

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestDoubtOfJoin(t *testing.T) {
	var tables []*row.Schema
	for i, text := range []string{"orders id buyer seller shop parent", "people id", "items id ord", "bills id ord"} {
		names := strings.Fields(text)
		s := &row.Schema{OID: uint32(i + 1), Namespace: "public", Name: names[0], Key: []int{0}}
		for _, name := range names[1:] {
			s.Columns = append(s.Columns, row.Column{Name: name, Type: row.Type{Name: "integer", Class: row.Int, Mod: -1}})
		}
		tables = append(tables, s)
	}
	key := func(table, column, to string) cdc.ForeignKey {
		return cdc.ForeignKey{
			Name: column, Table: "public." + table, Columns: []string{column}, References: "public." + to, ReferencedColumns: []string{"id"}, Unique: table == "bills",
		}
	}
	keys := []cdc.ForeignKey{
		key("orders", "buyer", "people"), key("orders", "seller", "people"), key("orders", "parent", "orders"), key("items", "ord", "orders"), key("bills", "ord", "orders"),
	}
	for join, want := range map[string]string{
		"one: people, on: {id: buyer}":                  "",
		"one: people, on: {id: seller}":                 "",
		"one: people, on: {id: shop}":                   "foreign key seller",
		"many: items, on: {id: id}":                     "foreign key ord",
		"many: items, on: {ord: id}":                    "",
		"many: orders, on: {buyer: buyer}":              "",
		"one: orders, on: {id: parent}":                 "",
		"one: orders, on: {id: id}":                     "",
		"one: orders, on: {parent: id}":                 "add order_by",
		"one: bills, on: {ord: id}":                     "",
		"one: items, on: {ord: id}":                     "add order_by",
		"one: items, on: {ord: id}, order_by: id":       "",
		"one: items, on: {ord: id}, where: row.id == 1": "",
		"one: items, on: {ord: id}, hidden: true":       "",
	} {
		v, err := views.Fixed("v", "{view: v, from: orders, postgres: {}, fields: {id: , j: {value: id, "+join+"}}}", tables)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		v.EachJoin(func(on views.ForeignKey, _ views.Problem, takesAny bool) { got += doubtOfJoin(keys, on, takesAny) })
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", join, got, want)
		}
	}
}
