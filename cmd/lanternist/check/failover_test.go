package check

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestRecoverIsRecommended(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY)`)
	t.Setenv("SOURCE_URL", db.URL())
	for onGap, want := range map[string]bool{"exit": true, "wait": false, "recover": false} {
		r := runWith(t, "source: {url: '${SOURCE_URL}', slot: "+db.Name()+", tables: [public.t], on_gap: "+onGap+"}\nevents: {consumers: {}}", map[string]string{})
		if got := slices.ContainsFunc(r.Notes, func(n kind.Problem) bool { return n.Code == "on-gap" }); got != want || len(r.Problems) > 0 {
			t.Errorf("%s: notes %+v, problems %+v", onGap, r.Notes, r.Problems)
		}
	}
}

func TestStandbyThatLacksTheSlot(t *testing.T) {
	primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	db := primary.Database()
	db.Exec(`SELECT pg_create_logical_replication_slot('s', 'pgoutput', failover => true)`)
	standby := primary.Standby(t)
	address, err := url.Parse(standby.URL())
	if err != nil {
		t.Fatal(err)
	}
	cfg := &config.Config{Source: config.Source{Slot: "s", URL: config.NewSecret(strings.Replace(db.URL(), "@", "@"+address.Host+",", 1))}}
	devstack.Eventually(t, time.Minute, func() error {
		db.Exec(`SELECT pg_log_standby_snapshot(), pg_current_xact_id()`, `SELECT pg_replication_slot_advance('s', pg_current_wal_flush_lsn())`)
		if problems := checkStandbys(t.Context(), cfg); len(problems) > 0 {
			return fmt.Errorf("%+v", problems)
		}
		return nil
	})
	want := func(text string) {
		t.Helper()
		if p := checkStandbys(t.Context(), cfg); len(p) != 1 || !p[0].Warning || !strings.Contains(p[0].What, address.Host+text) {
			t.Errorf("got %+v, want a warning with %q", p, text)
		}
	}
	resume := standby.PauseReceiver()
	cfg.Source.Slot = "later"
	db.Exec(`SELECT pg_create_logical_replication_slot('later', 'pgoutput', failover => true)`)
	want(" has no usable copy")
	resume()
	if err := standby.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	want(" of source.url cannot be examined")
}

func TestFixOfAStandby(t *testing.T) {
	primary := sourceHost{hasSlot: true, failover: true}
	for want, h := range map[string]sourceHost{
		"pg_drop_replication_slot('s')": {standby: true, hasSlot: true},
		"set primary_slot_name":         {standby: true, unready: true, lacks: []string{"primary_slot_name"}},
	} {
		if _, fix := h.problem(primary, "s"); !strings.Contains(fix, want) {
			t.Errorf("%+v: got %q, want %q", h, fix, want)
		}
		if what, _ := h.problem(sourceHost{hasSlot: true}, "s"); what != "" {
			t.Errorf("for a slot that Postgres does not copy: %s", what)
		}
	}
}
