package exprtest

import (
	"encoding/json"

	"github.com/lanternist/lanternist/row"
)

var (
	bigint  = row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}
	numeric = row.Type{OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric}
	double  = row.Type{OID: 701, Mod: -1, Name: "double precision", Class: row.Float}
	varchar = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	boolean = row.Type{OID: 16, Mod: -1, Name: "boolean", Class: row.Bool}
	jsonb   = row.Type{OID: 3802, Mod: -1, Name: "jsonb", Class: row.JSON}
)

// columns are those of the row. The names of nulls begin with n.
var columns = []struct {
	name string
	typ  row.Type
	text string // "" is null
}{
	{"id", bigint, "1234567890123456789"}, {"i", bigint, "7"}, {"k", bigint, "1234567"}, {"ni", bigint, ""},
	{"a", numeric, "19.99"}, {"b", numeric, "10.10"}, {"c", numeric, "-0.125"}, {"d", numeric, "100"},
	{"e", numeric, "12345678901234567.89"}, {"nd", numeric, ""}, {"f", double, "0.1"},
	{"s", varchar, "Wick"}, {"ns", varchar, ""}, {"t", boolean, "t"}, {"nb", boolean, ""},
	{"j", jsonb, `{"i":99,"d":20.20,"s":"12.50","n":null,"l":[1,2.5,0.1],"m":[3,null]}`},
}

// Table returns the table of the row: public.sample.
func Table() *row.Schema {
	s := &row.Schema{Namespace: "public", Name: "sample", Key: []int{0}}
	for _, c := range columns {
		s.Columns = append(s.Columns, row.Column{Name: c.name, Type: c.typ})
	}
	return s
}

// Values returns the row, in the order of the table's columns.
func Values() []row.Value {
	values := make([]row.Value, len(columns))
	for i, c := range columns {
		values[i] = row.Value{Kind: row.Text, Text: []byte(c.text)}
		if c.text == "" {
			values[i] = row.Value{Kind: row.Null}
		}
	}
	return values
}

// JSON returns the row as an object.
func JSON() json.RawMessage {
	var out []byte
	for _, c := range columns {
		out = append(out, `,"`+c.name+`":`...)
		if c.text == "" {
			out = append(out, "null"...)
		} else {
			out = row.AppendJSON(out, &c.typ, []byte(c.text))
		}
	}
	out[0] = '{'
	return append(out, '}')
}
