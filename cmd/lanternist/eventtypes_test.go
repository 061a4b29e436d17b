package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestStrictEventTypes: `migrations apply` makes the database refuse types without a contract, and allows them when the
// setting is gone.
func TestStrictEventTypes(t *testing.T) {
	db := devstack.Postgres(t)
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "events"), shop.Events()); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "lanternist.yaml")
	configure := func(strict bool) *config.Config {
		t.Helper()
		text := fmt.Sprintf("source: {url: %q, tables: [public.orders]}\nevents: {contracts: {dir: events, strict: %t}}\n", db.URL(), strict)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg, _ := config.Load(file) // there is no sink
		return cfg
	}
	for _, step := range []struct {
		strict bool
		prints string
	}{
		{false, "applied 5 event types"},
		{true, "others are refused"},
		{true, "Everything is applied."},
		{false, "events of every type may be written"},
	} {
		cfg := configure(step.strict)
		if step.strict && step.prints == "others are refused" {
			if got := fmt.Sprint(events.CheckStore(t.Context(), cfg)); !strings.Contains(got, "lanternist migrations apply") {
				t.Errorf("check does not tell that the database allows every type: %s", got)
			}
		}
		code, out, problems := lanternist("migrations", "apply", "--config", file, "--url", db.URL())
		if code != 0 || !strings.Contains(out, step.prints) {
			t.Fatalf("strict %t: exit code %d, %s%s; want %q", step.strict, code, out, problems, step.prints)
		}
		if got := events.CheckStore(t.Context(), cfg); len(got) != 0 {
			t.Errorf("strict %t: check says %v", step.strict, got)
		}
		conn := db.Conn(t.Context())
		_, err := conn.Exec(t.Context(), "SELECT lanternist.emit('order.plcaed', 'order-1')")
		if refused := err != nil; refused != step.strict {
			t.Errorf("strict %t: emit of a misspelt type: %v", step.strict, err)
		}
	}
}
