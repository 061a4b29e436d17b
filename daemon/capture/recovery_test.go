package capture

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/control"
)

func TestLimitOfRecoveries(t *testing.T) {
	now := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		timeline int32
		ago      []time.Duration // in seconds
		want     string
	}{
		"first":            {1, nil, ""},
		"second too early": {1, []time.Duration{9}, "12:00:01"},
		"third too early":  {1, []time.Duration{100, 15}, "12:00:05"},
		"fifth":            {1, []time.Duration{900, 800, 700, 80}, ""},
		"sixth":            {1, []time.Duration{900, 800, 700, 600, 500}, "accept-gap"},
		"a day later":      {1, []time.Duration{86400, 800, 700, 600, 500}, ""},
		"after a failover": {2, []time.Duration{5, 4, 3, 2, 1}, ""},
	} {
		r := recoveries{Timeline: 1}
		for _, seconds := range c.ago {
			r.Times = append(r.Times, now.Add(-seconds*time.Second))
		}
		got := r.recent(c.timeline, now).obstacle(now)
		if !strings.Contains(got.text, c.want) || (got == remedy{}) != (c.want == "") || got.heals != strings.HasSuffix(name, "too early") {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}

func TestWhichGapsKeepTheJournal(t *testing.T) {
	const known = 4 * maxPadding
	for name, c := range map[string]struct {
		onGap, system string
		flush         pglogrepl.LSN
		want          bool
	}{
		"lost slot":           {"recover", "1", known + 1, true},
		"restored":            {"recover", "1", known - maxPadding, true},
		"restored too far":    {"recover", "1", known - maxPadding - 1, false},
		"restored, with exit": {"exit", "1", known - 1, true},
		"another system":      {"recover", "2", known + 1, false},
	} {
		findings := compareFor(&config.Config{Source: config.Source{OnGap: c.onGap}}, &identity.Facts{
			Record: &identity.Record{Source: identity.Source{SystemID: "1"}}, Acknowledged: known,
			Source: &cdc.State{SystemID: c.system, Flush: c.flush},
		})
		if !findings.Stops() || onlyLostChanges(findings) != c.want {
			t.Errorf("%s: %v", name, findings)
		}
	}
}

func TestConsentIsForOneDatabase(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	const format1 = `{"info":{"reasons":["slot-missing"]},"anew":false,"journal":"j","before":8,"same_database":true,"point":0}`
	for _, c := range []struct {
		stored, system string
		code           identity.Code
		want           bool
	}{
		{format1, "1", identity.SlotMissing, true},
		{format1, "2", identity.SourceOtherSystem, false},
		{`{"format":2,"database":"2/5"}`, "2", identity.SourceOtherSystem, true},
		{`{"format":2,"database":"2/5"}`, "3", identity.SourceOtherSystem, false},
	} {
		if err := store.Put(t.Context(), keyPending, []byte(c.stored)); err != nil {
			t.Fatal(err)
		}
		facts := &identity.Facts{Source: &cdc.State{SystemID: c.system, DatabaseOID: 5}}
		if p, err := pendingFor(t.Context(), store, facts, identity.Findings{{Code: c.code, Gap: true}}); err != nil || (p != nil) != c.want {
			t.Errorf("%s with system %s: %+v, %v", c.stored, c.system, p, err)
		}
	}
}
