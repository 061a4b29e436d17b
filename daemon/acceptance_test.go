package daemon

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views"
)

// changedTable opens deployments with one view of a table, one after another on the same control store.
type changedTable struct {
	t     *testing.T
	store control.Store
	defs  []*views.Definition
}

// orders returns the table's definition with a column of each name, numbered in this order.
func (c changedTable) orders(names ...string) *row.Schema {
	s := &row.Schema{OID: 1, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Width: int16(len(names))}
	for i, name := range names {
		s.Columns = append(s.Columns, row.Column{Name: name, Number: int16(i + 1), Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}})
	}
	return s
}

// open opens the deployment while the table has a definition.
func (c changedTable) open(s *row.Schema) (*reconciler, *views.View) {
	c.t.Helper()
	registry, err := schemas.Open(c.t.Context(), c.store)
	if err != nil {
		c.t.Fatal(err)
	}
	r := newReconciler(&config.Config{Redis: &config.Redis{}}, &stores.Stores{Control: c.store, Registry: registry}, &stateStore{}, nil, Quiet)
	if s, err = registry.Register(c.t.Context(), s); err != nil {
		c.t.Fatal(err)
	}
	r.state.update(func(next *state) {
		next.tables = tableSet{names: []string{"public.orders"}}.with(s)
	})
	if err := r.compiler.compileAccepted(c.t.Context(), c.defs, nil); err != nil {
		c.t.Fatal(err)
	}
	return r, r.state.get().view("order").wanted
}

// A build that a person has requested continues after a restart, unless the table changes again.
func TestBuildThatWasAskedForOutlastsARestart(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	defs, err := views.Parse("order.yaml", []byte("view: order\nfrom: orders\nfields: {id: , status: }\ncache:\n"))
	if err != nil {
		t.Fatal(err)
	}
	c := changedTable{t, store, defs}

	r, before := c.open(c.orders("id", "status", "note"))
	if err := r.compiler.acceptDefinitions(t.Context(), before, r.state.get().tables); err != nil {
		t.Fatal(err)
	}
	swapped := c.orders("id", "note", "status")
	r, v := c.open(swapped)
	if reasons, open := r.pauses.conflicts(v); !v.Same(before) || !open || !reasons.AllAre(diag.NeedsAck) || !strings.Contains(strings.Join(reasons.Texts(), ""), "lanternist schemas ack public.orders") {
		t.Fatalf("paused for %v, open: %t", reasons, open)
	}
	next, err := CompileViews(r.cfg, defs, r.state.get().tables.captured())
	if err != nil {
		t.Fatal(err)
	}
	if err := r.compiler.acceptNext(t.Context(), next[0]); err != nil {
		t.Fatal(err)
	}
	r, v = c.open(swapped)
	if reasons, open := r.pauses.conflicts(v); !v.Same(before) || open || !reasons.AllAre(diag.Passing) || !strings.Contains(strings.Join(reasons.Texts(), ""), "continues when they are loaded") {
		t.Errorf("paused for %v, open: %t; want the view to be built", reasons, open)
	}
	r, v = c.open(c.orders("id", "status_old", "note", "status"))
	if reasons, open := r.pauses.conflicts(v); !open {
		t.Errorf("the table has changed again, and nobody is asked: %v", reasons)
	}
	if err := r.compiler.acceptDefinitions(t.Context(), next[0], r.state.get().tables); err != nil {
		t.Fatal(err)
	}
	if _, v = c.open(swapped); !v.Same(next[0]) {
		t.Error("the view that was built is not the one that is opened")
	}
}

// A view that cannot be compiled resumes when the change is taken back.
func TestRefusalEndsWithTheChange(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	defs, err := views.Parse("order.yaml", []byte("view: order\nfrom: orders\nfields: {id: , status: }\ncache:\n"))
	if err != nil {
		t.Fatal(err)
	}
	c := changedTable{t, store, defs}
	r, v := c.open(c.orders("id", "status"))
	was := r.state.get().tables.latest[1]
	changed, err := r.stores.Registry.Register(t.Context(), c.orders("id", "status", "new"))
	if err != nil {
		t.Fatal(err)
	}
	r.pauses.onDefinition(changed)
	r.state.setChecked(v, r.state.get().tables, follow.Pauses{{Text: "no"}})
	if why := r.state.get().refusalOf(v); len(why) != 1 {
		t.Errorf("refused for %v", why)
	}
	r.pauses.onDefinition(was)
	if why := r.state.get().refusalOf(v); why != nil {
		t.Errorf("still refused for %v", why)
	}
}

// A release has stored the tables of an acceptance without collations, and its text with an edition. The view continues
// from that acceptance, also if its table has changed since.
func TestAcceptanceOfAReleaseIsKept(t *testing.T) {
	for column, paused := range map[string]bool{"status": false, "state": true} {
		store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
		mustSucceed(t, err)
		defer store.Close()
		defs, err := views.Parse("order.yaml", []byte("view: order\nfrom: orders\nfields: {id: , status: }\ncache:\n"))
		mustSucceed(t, err)
		c := changedTable{t, store, defs}
		released, present := c.orders("id", "status"), c.orders("id", column)
		released.Incomplete, present.Columns[1].Type.Collation.Locale = true, "en_US.UTF-8"
		registry, err := schemas.Open(t.Context(), store)
		mustSucceed(t, err)
		released, err = registry.Register(t.Context(), released)
		mustSucceed(t, err)
		stored := acceptance{Source: defs[0].Source() + "edition: 2026\n", Tables: map[uint32]uint32{released.OID: released.ID}}
		mustSucceed(t, jsonrecord.Write(t.Context(), store, keyAccepted+"order", stored))

		r, evolving := c.open(present)
		if reasons, _ := r.pauses.conflicts(evolving); len(reasons) > 0 != paused {
			t.Errorf("%s: the view is paused for %q", column, reasons)
		}
		r.cfg.Source.SchemaChange = "follow"
		mustSucceed(t, r.compiler.compileAccepted(t.Context(), defs, nil))
		for _, v := range []*views.View{evolving, r.state.get().view("order").wanted} {
			if root := v.Root(); root.Version != 1 || root.Columns[1].Type.Collation.Locale != "en_US.UTF-8" {
				t.Errorf("%s: the view has the table %+v", column, root)
			}
		}
	}
}
