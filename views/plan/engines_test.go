package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestAddingAnEngine(t *testing.T) {
	postgres := []Setting{{"postgres.url", "postgres://db/shop"}, {"postgres.schema", "docs"}}
	both := append(slices.Clone(postgres), Setting{"elasticsearch.url", "http://search"})
	in := func(settings []Setting, sinks ...string) *Deployment {
		d := deployment(t, []*row.Schema{rates}, rateList)
		template := d.Projectors[0]
		d.Projectors, d.Settings = nil, settings
		for _, sink := range sinks {
			template.Name, template.Sink = "rate_list."+sink, sink
			d.Projectors = append(d.Projectors, template)
		}
		return d
	}
	for name, c := range map[string]struct {
		wanted  *Deployment
		options Options
		warning string
	}{
		"the view moves":       {in(both, "search"), Options{}, "the SQL view docs.rate_list will be dropped"},
		"its data is kept":     {in(both, "search"), Options{KeepData: true}, "docs.rate_list will no longer be updated"},
		"the view is in both":  {in(both, "search", "postgres"), Options{}, ""},
		"the view was removed": {in(both), Options{}, ""},
	} {
		p := New(in(postgres, "postgres"), c.wanted, c.options)
		text := p.Text()
		if warns := c.warning != ""; strings.Contains(text, "add postgres: {} to the view") != warns || !strings.Contains(text, c.warning) {
			t.Errorf("%s: want the warning %q:\n%s", name, c.warning, text)
		}
		if len(p.Restart) > 0 {
			t.Errorf("%s: a new engine needs a restart: %v", name, p.Restart)
		}
	}
	moved := append(slices.Clone(postgres), Setting{"elasticsearch.url", "http://other"})
	if p := New(in(both, "search"), in(moved, "search"), Options{}); len(p.Restart) != 1 {
		t.Errorf("another URL of an engine in use needs a restart, but the plan has %v", p.Restart)
	}
}

func TestRemovedEngineHasOneLine(t *testing.T) {
	kept := []Setting{{"postgres.url", "postgres://db/shop"}}
	deployed := &Deployment{Settings: append(kept, Setting{"elasticsearch.url", "http://search"}, Setting{"elasticsearch.timeout", "30s"})}
	if got := New(deployed, &Deployment{Settings: kept}, Options{}).Restart; len(got) != 1 || got[0].Name != "elasticsearch.url" {
		t.Errorf("got %v", got)
	}
}
