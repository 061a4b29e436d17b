package reads

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// TestLookupValue converts values that equal those of a column, but have another form. The wanted forms are those that
// Postgres prints.
func TestLookupValue(t *testing.T) {
	numeric := func(precision, scale int32) row.Type {
		return row.Type{Class: row.Numeric, Mod: precision<<16 | scale&0x7ff + 4}
	}
	for _, column := range []struct {
		name  string
		typ   row.Type
		want  map[string]string
		wrong []string
	}{
		{
			"numeric(12,2)", numeric(12, 2),
			map[string]string{"1.5": "1.50", "1.50": "1.50", "1.500": "1.50", "15e-1": "1.50", "+1.5": "1.50", " 7": "7.00", "-0.5": "-0.50", ".5": "0.50", "-0": "0.00", "1.505": "1.505"},
			[]string{"1,5", "one", "", "1e9999", "0x10"},
		},
		{"numeric(5,-2)", numeric(5, -2), map[string]string{"1200": "1200", "1.2e3": "1200"}, nil},
		{"numeric", row.Type{Class: row.Numeric, Mod: -1}, map[string]string{"1.50": "1.50", "1.5": "1.5", "15e-1": "1.5", "NaN": "NaN", "-inf": "-Infinity"}, []string{"1,5"}},
		{"integer", row.Type{Class: row.Int, Mod: -1}, map[string]string{"04": "4", "+4": "4", "4.0": "4", "-3": "-3", "4.5": "4.5"}, []string{"four", "NaN", "1,5"}},
		{"double precision", row.Type{Class: row.Float}, map[string]string{"1.50": "1.5", "1e3": "1000", "1e15": "1e+15", "0.00001": "1e-05"}, []string{"1,5"}},
		{"real", row.Type{Class: row.Float, Name: "real"}, map[string]string{"0.10": "0.1", "1000000": "1e+06"}, nil},
		{"yen", row.Type{Class: row.Money, Shift: 2}, map[string]string{"990.0": "990"}, nil},
		{"money", row.Type{Class: row.Money}, map[string]string{"9.9": "9.90"}, []string{"$9.90"}},
		{"boolean", row.Type{Class: row.Bool}, map[string]string{"TRUE": "true", "t": "true", "0": "false", "No": "false"}, []string{"maybe"}},
		{"date", row.Type{Class: row.Date}, map[string]string{"2026-01-31": "2026-01-31", "infinity": "infinity", "0044-03-15 BC": "0044-03-15 BC"}, []string{"31.01.2026", "2026-02-30", "2026-1-31"}},
		{
			"timestamp", row.Type{Class: row.Timestamp},
			map[string]string{"2026-01-31T12:00:00": "2026-01-31T12:00:00", "2026-01-31 12:00:00.500": "2026-01-31T12:00:00.5"},
			[]string{"2026-01-31T12:00:00Z", "2026-01-31"},
		},
		{
			"timestamptz", row.Type{Class: row.TimestampTZ},
			map[string]string{
				"2026-01-31T12:00:00.000Z": "2026-01-31T12:00:00+00:00", "2026-01-31T12:00:00+02:00": "2026-01-31T10:00:00+00:00",
				"0044-03-15 12:00:00+00 BC": "0044-03-15T12:00:00+00:00 BC", "12026-01-01 00:10:00+00": "12026-01-01T00:10:00+00:00",
				"2026-01-31 12:00:00.250+00": "2026-01-31T12:00:00.25+00:00", "2026-01-31T12:00:00 02:00": "2026-01-31T10:00:00+00:00",
			},
			[]string{"2026-01-31T12:00:00", "noon"},
		},
		{"time", row.Type{Class: row.Time, Name: "time without time zone"}, map[string]string{"12:30": "12:30:00", "12:30:00.50": "12:30:00.5"}, []string{"noon"}},
		{
			"uuid", row.Type{Class: row.UUID},
			map[string]string{"{3F2B8A4E-0C1D-4E5F-8A9B-0C1D2E3F4A5B}": "3f2b8a4e-0c1d-4e5f-8a9b-0c1d2e3f4a5b", "3f2b8a4e0c1d4e5f8a9b0c1d2e3f4a5b": "3f2b8a4e-0c1d-4e5f-8a9b-0c1d2e3f4a5b"},
			[]string{"3f2b8a4e", "no"},
		},
		{"bytea", row.Type{Class: row.Bytea}, map[string]string{`\xDEAD`: `\xdead`}, []string{"dead", `\xd`}},
		{"inet", row.Type{Class: row.Network, Name: "inet"}, map[string]string{"10.0.0.1/32": "10.0.0.1", "10.0.0.1/8": "10.0.0.1/8", "2001:DB8::0:1": "2001:db8::1"}, []string{"10.0.0", "home"}},
		{"cidr", row.Type{Class: row.Network, Name: "cidr"}, map[string]string{"10.0.0.1": "10.0.0.1/32"}, nil},
		{"macaddr", row.Type{Class: row.Network, Name: "macaddr"}, map[string]string{"08:00:2B:01:02:03": "08:00:2b:01:02:03"}, nil},
		{"character(5)", row.Type{Class: row.String, Name: "public.code", Base: "character", Mod: 9}, map[string]string{"c1": "c1   ", "c1 ": "c1   ", "größe": "größe", "longer": "longer"}, nil},
		{"interval", row.Type{Class: row.Interval}, map[string]string{"90 minutes": "01:30:00"}, nil},
		{"text", row.Type{Class: row.String, OID: 25, Mod: -1}, map[string]string{" Paid": " Paid", "1.50": "1.50"}, nil},
	} {
		for text, want := range column.want {
			if got, err := lookupValue(&column.typ, text); got != want || err != nil {
				t.Errorf("%s: %q is %q, %v, want %q", column.name, text, got, err, want)
			}
		}
		for _, text := range column.wrong {
			if got, err := lookupValue(&column.typ, text); err == nil {
				t.Errorf("%s: %q is %q, want an error", column.name, text, got)
			}
		}
	}
	if _, err := lookupValue(&row.Type{Class: row.Numeric, Mod: -1}, "1,5"); err == nil || !strings.Contains(err.Error(), "1.5") {
		t.Errorf("a decimal comma: %v", err)
	}
}

func TestLookupAsksForTheEqualValue(t *testing.T) {
	schema := &row.Schema{OID: 16500, Namespace: "public", Name: "prices", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		{Name: "id", Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, NotNull: true},
		{Name: "amount", Type: row.Type{OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric}},
	}}
	defs, err := views.Parse("prices.yaml", []byte("{view: prices, from: prices, fields: {id: , amount: }, cache: {lookups: [amount]}}"))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{schema})
	must(t, err)
	docs := &apitest.Documents{}
	w := newWorld(t, nil)
	must(t, w.server.views.Put(&View{Definition: compiled[0], Cache: &CacheSink{Documents: docs, Projector: w.cache}}))
	docs.OnLookup = func(lookup, value, _ string, _ int) (query.Page, error) {
		if lookup != "amount~" || value != "1.5" {
			t.Errorf("asked %s for %q", lookup, value)
		}
		return query.Page{Documents: []query.Document{{ID: "1", Body: []byte(`{"id":1}`)}}}, nil
	}
	if found := into[lookupBody](t, w.get("/v1/views/prices?amount=1.50").want(t, 200)); len(found.Documents) != 1 {
		t.Errorf("found %+v", found)
	}
	docs.OnLookup = func(string, string, string, int) (query.Page, error) { return query.Page{}, query.ErrNoLookup }
	w.get("/v1/views/prices?amount=1.50").want(t, 503)
}

func TestLookupByAnotherForm(t *testing.T) {
	w := newWorld(t, nil)
	var asked string
	w.docs.OnLookup = func(_, value, _ string, _ int) (query.Page, error) {
		asked = value
		return query.Page{}, nil
	}
	for query, want := range map[string]string{"customer_id=007": "7", "customer_id=7.0&status=paid": "paid:7"} {
		if w.get("/v1/views/orders?"+query).want(t, 200); asked != want {
			t.Errorf("%s: asked for %q, want %q", query, asked, want)
		}
	}
	p := w.get("/v1/views/orders?customer_id=seven&status=paid").want(t, 422).problem(t)
	if len(p.Errors) != 1 || p.Errors[0].Location != "query.customer_id" {
		t.Errorf("got %+v", p)
	}
}
