package views_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestMayRead(t *testing.T) {
	for text, want := range map[string]string{
		"from: x\nfields: {a: , b: {column: c}, d: {cel: row.e + row.f_g}}\nwhere: row.g > 1":                               "x.a x.c x.e x.g",
		"from: x\nfields: {j: {one: y, on: {a: day(b)}, when: row.c, where: row.d, fields: [e]}}":                           "x.b x.c y.a y.d y.e",
		"from: x\nfields: {j: {many: y, through: z, on: {a: b}, to: {c: d}, through_where: row.e, value: f, order_by: -g}}": "x.b y.c y.f y.g z.a z.d z.e",
		"from: x\nfields: {j: {many: y, on: {a: a}, fields: {k: {many: z, on: {b: b}, fields: [b]}}}, n: {sum: j.k.c}}":     "x.a x.c y.a y.b y.c z.b z.c",
		"from: x\nfields: {j: {many: y, on: {a: a}, hidden: true}, m: {merge: j.b, by: last_writer, at: c}}":                "x.a x.b x.c y.a y.b y.c",
		"from: x\ngroup_by: {k: month(a)}\nrows: {where: row.b}\nfields: {n: {sum: c}}":                                     "x.a x.b x.c",
		"union: {p: {from: x, fields: [a]}, q: {from: public.y, fields: [b]}}":                                              "x.a y.b",
		"schemas: {like: 'pub*'}\nfrom: x\nfields: {a: , j: {one: other.y, on: {b: a}, fields: [c]}}":                       "x.a",
		"schemas: {like: 't*'}\nfrom: x\nfields: [a]":                                                                       "",
	} {
		defs, err := views.Parse("v.yaml", []byte("view: v\npostgres: {}\n"+text))
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		var got []string
		for table := range strings.FieldsSeq("x y z") {
			for column := range strings.FieldsSeq("a b c d e f g view from") {
				if defs[0].MayRead(&row.Schema{Namespace: "public", Name: table}, column) {
					got = append(got, table+"."+column)
				}
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: reads %v, want %s", text, got, want)
		}
	}
}
