package projectors_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// facts are those of a view of the tenants ta and tb. Only the table of ta, whose OID is 1, is ever disturbed.
type facts struct {
	pauses                      []string
	pausedSince                 time.Time
	tenants                     trust.Tenants
	doubt                       mirror.Doubt
	rebuilding, unseen, loading bool

	order []string
}

func (f *facts) read(name string) {
	if !slices.Contains(f.order, name) {
		f.order = append(f.order, name)
	}
}

func (f *facts) Doubted() []uint32 { f.read("doubt"); return []uint32{1} }

func (f *facts) Doubt(oid uint32) mirror.Doubt {
	f.read("doubt")
	return map[uint32]mirror.Doubt{1: f.doubt}[oid]
}

func (f *facts) sources(t *testing.T) (trust.Projector, trust.Tables) {
	t.Helper()
	defs, err := views.Parse("v.yaml", []byte("view: v\nschemas: {like: 't*'}\nfrom: items\nfields: {id: }\ncache: {}\n"))
	if err != nil {
		t.Fatal(err)
	}
	columns := []row.Column{{Name: "id", Number: 1, Type: row.Type{OID: 16, Name: "bool", Class: row.Bool}}}
	compiled, err := views.Compile(defs, []*row.Schema{
		{ID: 1, OID: 1, Namespace: "ta", Name: "items", Columns: columns, Key: []int{0}},
		{ID: 2, OID: 2, Namespace: "tb", Name: "items", Columns: columns, Key: []int{0}},
	})
	if err != nil {
		t.Fatal(err)
	}
	p := trust.Projector{
		Watermark:  func() (mirror.Progress, <-chan struct{}) { f.read("position"); return mirror.Progress{LSN: 50}, nil },
		Pause:      func() ([]string, time.Time) { f.read("pause"); return f.pauses, f.pausedSince },
		Tenants:    func() trust.Tenants { f.read("tenants"); return f.tenants },
		View:       func() *views.View { f.read("view"); return compiled[0] },
		Rebuilding: f.rebuilding,
	}
	return p, trust.Tables{
		Doubts: f,
		Unseen: func(oid uint32) bool { f.read("unseen"); return oid == 1 && f.unseen },
		Load: func(oid uint32) (mirror.LoadState, bool, error) {
			f.read("load")
			return mirror.LoadState{Complete: oid != 1 || !f.loading, LoadedAt: 30}, true, nil
		},
	}
}

func TestTrustAnswers(t *testing.T) {
	early, late := time.Unix(1, 0), time.Unix(2, 0)
	doubt := mirror.Doubt{Open: true, Noticed: early}
	paused := trust.Tenants{Stale: []string{"ta"}, Since: late, Paused: map[string]string{"ta": "why"}}
	ofTenant := facts{tenants: paused, doubt: doubt, unseen: true, loading: true}
	for name, c := range map[string]struct {
		facts   facts
		tenants []string
		want    []trust.Cause
		since   time.Time
	}{
		"undisturbed":          {},
		"paused":               {facts: facts{pauses: []string{"why"}, pausedSince: late}, want: []trust.Cause{trust.Paused}, since: late},
		"paused for a rebuild": {facts: facts{pauses: []string{"why"}, rebuilding: true}, want: []trust.Cause{trust.Paused, trust.Rebuilding}},
		"a paused tenant":      {facts: facts{tenants: paused}, want: []trust.Cause{trust.TenantPaused, trust.Stale}, since: late},
		"in doubt":             {facts: facts{doubt: doubt}, want: []trust.Cause{trust.InDoubt}, since: early},
		"an unused column":     {facts: facts{doubt: mirror.Doubt{Open: true, Noticed: early, Columns: []int16{2}}}},
		"an ended doubt":       {facts: facts{doubt: mirror.Doubt{Noticed: early, Ended: mirror.Progress{Offset: 7}}}},
		"loading":              {facts: facts{loading: true}, want: []trust.Cause{trust.Loading}},
		"unseen":               {facts: facts{unseen: true}, want: []trust.Cause{trust.Unseen}},
		"the disturbed tenant": {ofTenant, []string{"ta"}, []trust.Cause{trust.TenantPaused, trust.Stale, trust.InDoubt, trust.Loading, trust.Unseen}, early},
		"other tenants":        {facts: ofTenant, tenants: []string{"tb", "unknown"}},
	} {
		p, tables := c.facts.sources(t)
		check := func(want []trust.Cause, floor mirror.Progress) {
			t.Helper()
			a := trust.Of(p, tables, c.tenants)
			same := slices.EqualFunc(a.Reasons, want, func(r trust.Reason, c trust.Cause) bool { return r.Cause == c })
			if !same || !a.Since.Equal(c.since) || a.Position.LSN != 50 || a.Floor != floor {
				t.Errorf("%s: got %+v; want %v since %v, and the floor %v", name, a, want, c.since, floor)
			}
		}
		check(c.want, mirror.Progress{LSN: 30, Offset: c.facts.doubt.Ended.Offset})
		tables.Load = nil
		check(slices.DeleteFunc(c.want, func(c trust.Cause) bool { return c == trust.Loading }), mirror.Progress{})
	}
}

func TestTrustOrderOfFacts(t *testing.T) {
	var f facts
	p, tables := f.sources(t)
	trust.Of(p, tables, nil)
	if got, want := strings.Join(f.order, " "), "position pause tenants view unseen doubt load"; got != want {
		t.Errorf("read %s, want %s", got, want)
	}
}
