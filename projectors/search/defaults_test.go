package search

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// mappedStore returns a store whose fields are not indexed by default. mappings is JSON.
func mappedStore(t *testing.T, c *Client, mappings string) *Store {
	t.Helper()
	options := &views.SearchOptions{}
	if err := json.Unmarshal([]byte(mappings), &options.Mappings); err != nil {
		t.Fatal(err)
	}
	fields := []views.Field{
		scalar("bytes", "bytes", row.Bytea, "bytea", ""),
		{Name: "vector", Path: "vector", Type: row.Type{Class: row.Vector, Name: "public.vector", Mod: 3}},
		{Name: "join", Path: "join", As: "nested", Children: []views.Field{scalar("join.job", "job", row.JSON, "jsonb", "")}},
	}
	for _, name := range []string{"nested", "object", "paths", "dynamic", "off"} {
		fields = append(fields, scalar(name, name, row.JSON, "jsonb", ""))
	}
	return newStore(c, "jobs", fields, options)
}

func TestMappingsIndexStoredFields(t *testing.T) {
	t.Parallel()
	s := mappedStore(t, client(t), `{
		"nested": {"type": "nested", "properties": {"level": {"type": "keyword"}}},
		"object": {"type": "object", "properties": {"level": {"type": "keyword"}}},
		"paths.a.level": {"type": "keyword"}, "paths.level": {"type": "keyword"}, "join.job.level": {"type": "keyword"},
		"dynamic": {"dynamic": true}, "bytes": {"type": "keyword"}, "off": {"enabled": false}, "off.level": {"type": "keyword"}}`)
	put(t, live(t, s, 1), 1, doc("2", `{}`), doc("1", `{"nested":[{"level":"x"}],"object":{"level":"x"},"paths":{"level":"x","a":{"level":"x"}},`+
		`"join":{"job":{"level":"x"}},"dynamic":{"level":"x"},"bytes":"x","off":7}`))
	for _, path := range []string{"nested.level", "object.level", "paths.level", "paths.a.level", "join.job.level", "dynamic.level", "bytes"} {
		if r, err := s.Search(t.Context(), query.Query{Filters: []query.Filter{{Field: path, Op: query.In, Values: []string{"x"}}}, After: 1}); err != nil || r.Total != 1 {
			t.Errorf("%s: %+v, %v", path, r, err)
		}
	}
	if s.fields.Find("off.level") != nil {
		t.Error("a field that its mapping disables can be searched")
	}
	for _, mappings := range []string{`{"join": {"type": "object"}}`, `{"vector": {"index": false}}`} {
		if err := mappedStore(t, s.client, mappings).Check(t.Context()); err != nil {
			t.Errorf("%s: %v", mappings, err)
		}
	}
}

// An index of an outdated view is read on only if it has all the mappings of a new one.
func TestLayoutOfOutdatedView(t *testing.T) {
	t.Parallel()
	const mappings = `{"object": {%s"properties": {"level": {"type": "keyword"}}}}`
	for option, want := range map[string]bool{"": true, `"enabled": false, `: false} {
		c := client(t)
		live(t, mappedStore(t, c, fmt.Sprintf(mappings, option)), 1)
		s := mappedStore(t, c, fmt.Sprintf(mappings, ""))
		s.outdated = true
		if has, err := s.HasLayout(t.Context(), 1); has != want || err != nil {
			t.Errorf("built with %q: %t, %v", option, has, err)
		}
	}
}
