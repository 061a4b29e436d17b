package viewgen_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
)

// documents has JSON without white space, by id. Order of members and digits of numbers are as they were written.
type documents map[string]string

// negativeZero matches a member that is -0. An expression gives it for -0.25 * 0, as for floats, but numeric has no such
// value.
var negativeZero = regexp.MustCompile(`:-0([,}])`)

// put stores a document, or deletes it if body is nil.
func (d documents) put(id string, body []byte) error {
	if body == nil {
		delete(d, id)
		return nil
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, body); err != nil {
		return fmt.Errorf("a document is not JSON\n%q: %s: %w", id, body, err)
	}
	d[id] = negativeZero.ReplaceAllString(compact.String(), ":0$1")
	return nil
}

var longText = regexp.MustCompile(`([ab])[ab]{99,}`)

// compare returns an error for the first document that differs from the result of the query.
func (d documents) compare(what string, want documents) error {
	ids := slices.Concat(slices.Collect(maps.Keys(d)), slices.Collect(maps.Keys(want)))
	slices.Sort(ids)
	show := func(body string) string { return cmp.Or(longText.ReplaceAllString(body, "$1…"), "missing") }
	for _, id := range ids {
		if d[id] != want[id] {
			return fmt.Errorf("%s differs from SQL\ndocument %q\n got: %s\nwant: %s", what, id, show(d[id]), show(want[id]))
		}
	}
	return nil
}

func TestComparisonIsExact(t *testing.T) {
	of := func(body string) documents {
		d := documents{}
		if body != "" {
			if err := d.put("1", []byte(body)); err != nil {
				t.Fatal(err)
			}
		}
		return d
	}
	want := of(`{"a": 1.0, "b": "x y"}`)
	if err := of(`{"a":1.0,"b":"x y"}`).compare("it", want); err != nil {
		t.Error(err)
	}
	if err := of(`{"a":-0,"b":-0.5}`).compare("it", documents{"1": `{"a":0,"b":-0.5}`}); err != nil {
		t.Error(err)
	}
	for _, other := range []string{`{"a":1.00,"b":"x y"}`, `{"b":"x y","a":1.0}`, `{"a":1.0,"b":"xy"}`, ""} {
		if of(other).compare("it", want) == nil || want.compare("it", of(other)) == nil {
			t.Errorf("%q counts as equal", other)
		}
	}
}
