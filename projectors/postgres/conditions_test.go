package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

func TestNumbers(t *testing.T) {
	liveWith(t, tableView(t, "id integer, n integer, d integer, price numeric, ratio float8, prices numeric[], small text, flags boolean[]",
		"fields: {n: , d: {as: double}, price: , ratio: , prices: , small: {as: byte}, flags: }\nsearch: {}"),
		`{"n":-2,"d":2,"price":"NaN","ratio":"NaN","prices":["NaN"],"small":"1.75","flags":[true]}`,
		`{"n":2,"d":3,"price":3,"ratio":0.30000000000000004,"prices":[1.0,1.00,"NaN"],"small":"300","flags":[true,false]}`,
		`{"n":3,"price":"Infinity","ratio":"-Infinity","prices":[2],"small":"n/a"}`,
		`{"price":1,"ratio":0.3,"small":"-0.5"}`,
		`{"small":"+01"}`,
	).want(map[string]string{
		"filter=n>2.5": "3", "filter=n>=-1.5": "2 3", "filter=n<-1.5": "1", "filter=n<=2.5": "1 2", "filter=n:3000000000": "422 more than the field can hold",
		"filter=d:2.0,2.5,1e30": "1", "filter=d:2.5": "", "filter=d<1e30": "1 2", "filter=d>1e30": "", "filter=d>-1e30": "1 2",
		"filter=price>2": "1 2 3", "filter=ratio>0": "1 2 4", "filter=prices>1": "1 2 3", "filter=-price>2": "4 5", "filter=price<9": "2 4",
		"filter=price:*": "1 2 3 4", "filter=prices:*": "1 2 3", "filter=_ignored:price": "",
		"sort=price": "4 2 3 1 5", "sort=-price": "1 3 2 4 5", "sort=-ratio,n": "1 2 4 3 5", "sort=-prices": "2 1 3 5 4",
		"facets=price": `1=1 3=1 "Infinity"=1 "NaN"=1`, "facets=ratio": `"-Infinity"=1 0.3=1 0.30000000000000004=1 "NaN"=1`, "facets=prices": `"NaN"=2 1.0=1 2=1`,
		"filter=small:1": "1 5", "filter=small>1": "", "filter=small>=0": "1 4 5", "filter=small:*": "1 4 5", "filter=_ignored:small": "2 3",
		"sort=small": "4 1 5 2 3", "facets=small": "1=2 0=1",
		"sort=flags": "2 1 3 4 5", "facets=flags": "true=2 false=1",
	})
}

func TestEdgesOfDeclaredIntegers(t *testing.T) {
	liveWith(t, tableView(t, "id integer, a numeric, b float8, c bigint", "fields: {a: {as: byte}, b: {as: byte}, c: {as: unsigned_long}}\nsearch: {}"),
		`{"a":127.5,"b":-128.5,"c":9223372036854775807}`, `{"a":128,"b":-129,"c":-1}`, `{"a":-128,"b":-0.5,"c":0}`,
	).want(map[string]string{
		"filter=a:127 b:-128 c>1": "1", "filter=_ignored:a _ignored:b _ignored:c": "2", "filter=c<1": "3", "sort=c": "3 1 2", "facets=b": "-128=1 0=1",
	})
}

func TestAddresses(t *testing.T) {
	liveWith(t, tableView(t, "id integer, ip text, ips text[]", "fields: {ip: {as: ip}, ips: {as: ip}}\nsearch: {}"),
		`{"ip":"2001:db8::1","ips":["10.0.0.1"]}`, `{"ip":"9.0.0.1"}`, `{"ip":"::1"}`, `{"ip":"::ffff:9.0.0.1"}`, `{"ip":"10.0.0.1"}`, `{"ip":"none"}`,
	).want(map[string]string{
		"sort=ip": "3 2 4 5 1 6", "filter=ip>9.0.0.1": "1 5", "filter=ip:9.0.0.1": "2 4", "filter=ip:8.0.0.0/7,2001::/16": "1 2 4", "filter=ips:10.0.0.0/8": "1",
		"filter=ip>10.0.0.0/8": "422 not an IP address", "facets=ip": `"9.0.0.1"=2 "::1"=1 "10.0.0.1"=1 "2001:db8::1"=1`,
	})
}

func TestTimesAndScoresWithOtherSettings(t *testing.T) {
	db := devstack.Postgres(t)
	for _, setting := range []string{"extra_float_digits = 0", "timezone = 'Pacific/Auckland'", "datestyle = 'German, DMY'"} {
		db.Exec("ALTER DATABASE " + db.Name() + " SET " + setting)
	}
	bodies := []string{
		`{"day":"2026-01-02","local":"2026-01-02T23:30:00","at":"2026-01-02T23:30:00.123456+00:00","text":"2026-01-02T23:30"}`,
		`{"day":"0044-03-15 BC","local":"infinity","at":"12026-01-31T12:00:00.5+00:00","text":"2026-01"}`,
		`{"day":"5874897-12-31","local":"1999-12-31T23:59:59.5","at":"-infinity","text":"2026-01-02T23:61:00"}`,
	}
	for i := range 9 {
		bodies = append(bodies, fmt.Sprintf(`{"v":%q,"ratio":0.3000000000000000%d}`, strings.Repeat("lamp ", 1+i%3), 4*(i%2)))
	}
	liveIn(t, db, tableView(t, "id integer, day date, local timestamp, at timestamptz, text text, v text, ratio float8",
		"fields: {day: , local: , at: , text: {as: date}, v: , ratio: }\nsearch: {}"), bodies...).want(map[string]string{
		"q=lamp": "12 6 9 11 5 8 10 4 7", "filter=ratio:*&sort=ratio": "10 12 4 6 8 11 5 7 9",
		"filter=day:2026-01-02 local:2026-01-02 at:2026-01-02 text:2026-01-02T23:30Z": "1",
		"filter=day>=2026-01-02T00:00:01Z":                                            "3", "filter=day>300000-01": "3", "filter=at<-9999": "3", "filter=text:2026-01-01": "2", "filter=_ignored:*": "3",
		"filter=day:*&sort=-day": "3 1 2", "filter=day:*&sort=-local": "2 1 3", "filter=day:*&sort=at,day": "3 1 2",
		"facets=day":   `"-0043-03-15T00:00:00.000Z"=1 "2026-01-02T00:00:00.000Z"=1 "+5874897-12-31T00:00:00.000Z"=1`,
		"facets=local": `"1999-12-31T23:59:59.500Z"=1 "2026-01-02T23:30:00.000Z"=1 "infinity"=1`,
		"facets=at":    `"-infinity"=1 "2026-01-02T23:30:00.123456Z"=1 "+12026-01-31T12:00:00.500Z"=1`,
	})
}

func TestNULIsNotDropped(t *testing.T) {
	liveWith(t, tableView(t, "id integer, tenant text, tags text[], attrs hstore", "fields: {tenant: {as: keyword}, tags: , attrs: }\nsearch: {}"),
		`{"tenant":"a","tags":["a"],"attrs":{"k":"a"}}`, `{"tenant":"a\u0000","tags":["a\u0000"],"attrs":{"k":"a\u0000","k\u0000":"a"}}`, `{"tenant":"ab"}`,
	).want(map[string]string{
		"filter=tenant:a": "1", "filter=tags:a": "1", "filter=attrs.k:a": "1", "filter=_ignored:tenant _ignored:attrs": "2",
		"filter=tenant:a\x00": "", "filter=tenant:a\x00b,a": "1", "filter=tenant:a\x00*": "", "filter=tags:a\x00": "", "filter=attrs.k:a\x00": "",
		"filter=tenant>=a\x00": "3", "filter=tenant<a\x00z": "1", "filter=attrs.k\x00:a": "422 cannot store",
	})
	s := testClient(t, nil).Store(sinktest.View(t))
	g, err := s.Create(t.Context(), sink.Info{Number: 1})
	if err != nil {
		t.Fatal(err)
	}
	docs := []views.Document{{ID: "1", Body: []byte(`{}`), Lookups: []string{"a"}}, {ID: "2", Body: []byte(`{}`), Lookups: []string{"a\x00"}}}
	if _, err := g.Write(t.Context(), 1, docs); err != nil {
		t.Fatal(err)
	}
	promote(t, s, 1)
	for _, doc := range docs {
		page, err := s.Documents().Lookup(t.Context(), "customer_id", doc.Lookups[0], "", 5)
		if err != nil || len(page.Documents) != 1 || page.Documents[0].ID != doc.ID {
			t.Errorf("lookup of %q: %v, %v", doc.Lookups[0], page.Documents, err)
		}
	}
}

func TestConditionsOnOneElement(t *testing.T) {
	liveWith(t, tableView(t, "id integer, sku text, zip text, attrs hstore",
		"fields: {items: {many: public.t, on: {id: id}, fields: {sku: , zip: {as: integer}, attrs: }}}\nsearch: {mappings: {items: {type: nested}}}"),
		`{"items":[{"sku":"\u0000","zip":"n/a"},{"sku":"a","zip":"1","attrs":{"k":"x"}},{"sku":"B","zip":"2"}]}`,
		`{"items":[{"sku":"a","zip":"2"},{"sku":"c","zip":"n/a","attrs":{"k":"x"}}]}`,
	).want(map[string]string{
		"filter=items.sku:a items.zip:2": "2", "filter=items.sku<a items.zip:2": "1", "filter=items.sku:c items.zip:*": "", "filter=items.sku:a items.attrs.k:x": "1",
	})
}
