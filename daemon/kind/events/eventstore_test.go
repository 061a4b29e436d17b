package events

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestCheckEventStore(t *testing.T) {
	db := devstack.Postgres(t)
	cfg := &config.Config{}
	cfg.SetDefaults()
	cfg.Source.URL = config.NewSecret(db.URL())
	cfg.Source.Tables = []string{"public.orders"}
	expect := func(want string) {
		t.Helper()
		if got := fmt.Sprint(CheckStore(t.Context(), cfg)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
	expect("[]") // none is configured
	cfg.Events.Store.URL = config.NewSecret(db.URL())
	expect("lanternist migrations apply")
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	expect("add lanternist.events to source.tables")
	cfg.Source.Tables = append(cfg.Source.Tables, "lanternist.events")
	expect("[]")
	cfg.Source.URL = config.NewSecret(devstack.Postgres(t).URL())
	expect("another database")
	cfg.Events.Store.URL = config.NewSecret("postgres://127.0.0.1:1/nothing")
	expect("see that events.store.url is right")
}
