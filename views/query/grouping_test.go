package query

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

func planGroups(keys, order, stats string, size int) (*PlannedGrouping, error) {
	c := CatalogOf([]FieldType{
		{Path: "country", Type: "keyword"}, {Path: "a, b", Type: "keyword"}, {Path: "at", Type: "date"}, {Path: "due", Type: "date"},
		{Path: "total", Type: "double"}, {Path: "sizes", Type: "long", Many: true}, {Path: "secret", Type: "long"},
		{Path: "items.qty", Type: "long", Many: true}, {Path: "notes.by", Type: "keyword", Many: true},
		{Path: "mails", Type: "keyword", Many: true, SQL: &sqlvalue.FieldSpec{Type: row.Type{Name: "public.citext", Class: row.String}}},
	})
	c.Fields["due"].DateOnly, c.Fields["items.qty"].Nest, c.Fields["notes.by"].Nest = true, "items", "notes"
	g, err := ParseGrouping(keys, order, strings.Fields(stats), size)
	if err != nil {
		return nil, err
	}
	p, err := c.Plan(Query{Grouping: g, Restriction: &Restriction{Visible: func(path string) bool { return path != "secret" }}})
	if err != nil {
		return nil, err
	}
	return p.Grouping, nil
}

func TestGroupingIsRead(t *testing.T) {
	g, err := planGroups(` country , month( at , Europe/Berlin ),"a, b"`, "-avg( items.qty )", "total", 0)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(g.Grouping, g.Nest), "{[{country  } {at month Europe/Berlin} {a, b  }] [total items.qty] {avg 1 true} 1000 false}items"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestGroupingIsRefused(t *testing.T) {
	for _, c := range []struct {
		keys, order, stats string
		size               int
		want               string
	}{
		{keys: "country,", want: "is not a list of keys"},
		{keys: "month(at", want: "is not a list of keys"},
		{keys: "month(at)x", want: "is not a list of keys"},
		{keys: "second(at)", want: "the periods are minute, "},
		{keys: "country", order: "sum(at)", want: "times have no sum"},
		{keys: "day(at,UTC,x)", want: "the periods are minute, "},
		{keys: "day(at,CET)", want: `"CET" is not a time zone`},
		{keys: "day(at,Europe/Bonn)", want: `"Europe/Bonn" is not a time zone`},
		{keys: "day(country)", want: "is not a date or a time"},
		{keys: "day(due,Europe/Berlin)", want: "neither hours nor a time zone"},
		{keys: "hour(due)", want: "neither hours nor a time zone"},
		{keys: "year(at),month(at)", want: "is in two keys"},
		{keys: "country,at,due,total,sizes", want: "at most 4 keys"},
		{keys: "mails", want: "different spellings"},
		{keys: "secret", want: `has no field "secret"`},
		{keys: "country", order: "sum(secret)", want: `has no field "secret"`},
		{keys: "country", order: "total", want: "group_sort"},
		{keys: "country", order: "count(total)", want: "group_sort"},
		{keys: "country", order: "-", want: "group_sort"},
		{keys: "country", stats: "sizes", want: "is in a list"},
		{keys: "country", stats: "notes.by", want: "is not a number"},
		{keys: "notes.by", stats: "items.qty", want: "one nested list"},
		{keys: "country", size: 10_001, want: "want 1 to 10000"},
	} {
		if _, err := planGroups(c.keys, c.order, c.stats, c.size); !errors.Is(err, ErrBadQuery) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestGroupsAreOrderedBeyondDoublesAndFourDigitYears(t *testing.T) {
	for key, ordered := range map[string][]string{
		"at":    {`"-infinity"`, `"-0044-03-15"`, `"2026-01-01T00:00:00.000Z"`, `"2026-01-01T00:00:00.0001Z"`, `"+12026-01-01"`, `"infinity"`, `null`},
		"total": {`"-Infinity"`, `-1`, `9007199254740992`, `9007199254740993`, `1e400`, `"Infinity"`, `null`},
	} {
		g, err := planGroups(key, "", "", 0)
		if err != nil {
			t.Fatal(err)
		}
		var rows []GroupRow
		for i := range ordered {
			rows = append(rows, GroupRow{Key: []json.RawMessage{[]byte(ordered[len(ordered)-1-i])}})
		}
		answer, err := g.Collect(rows, true)
		if err != nil || len(answer.Groups) != len(ordered) {
			t.Fatal(answer, err)
		}
		for i, group := range answer.Groups {
			if string(group.Key[0]) != ordered[i] {
				t.Errorf("group %d is %s, want %s", i, group.Key[0], ordered[i])
			}
		}
	}
}
