package follow

import (
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/trust"
)

func TestEveryResultOfALook(t *testing.T) {
	for bits := range 1 << 8 {
		has := func(bit int) bool { return bits>>bit&1 == 1 }
		f, adds := findings{answered: has(0), away: has(1), checked: has(2), early: has(3), running: has(4), changed: has(5)}, has(6)
		if has(7) {
			f.newTenant = "a"
		}
		next, held := decide(f, adds)
		visible := f.answered && !f.early && !f.running
		for rule, holds := range map[string]bool{
			"an attempt ends early exactly with a hold":    (next == stepHold || next == stepAdopt) == (held.Hold != ""),
			"a look suffices if it finds nothing new":      (next == stepConclude) == (visible && f.newTenant == "" && !f.changed),
			"a changed catalog is checked":                 (next == stepNewCheck) == (visible && f.newTenant == "" && f.changed),
			"an old check counts only without the source":  (next == stepLastCheck) == (!f.answered && f.away && f.checked),
			"tenants are added only if that is configured": (next == stepAdopt) == (visible && f.newTenant != "" && adds),
			"only a future token waits for the mirror":     held.Early == (f.answered && f.early),
		} {
			if !holds {
				t.Errorf("%+v gives step %d and %+v, but %s", f, next, held, rule)
			}
		}
	}
}

func TestVerdicts(t *testing.T) {
	a := trust.Answer{Floor: mirror.Progress{LSN: 3}}
	if got := verdictOf(a); got != (wire.Confirmation{Floor: a.Floor}) {
		t.Errorf("without a reason: got %+v", got)
	}
	for cause, want := range map[trust.Cause]wire.Confirmation{
		trust.TenantPaused: {Hold: "tenant a: why", Paused: true},
		trust.Paused:       {Hold: "why", Paused: true},
		trust.Rebuilding:   {Hold: "it is being rebuilt after a migration"},
		trust.InDoubt:      {Hold: "a.t is being compared with the source: why"},
		trust.Loading:      {Hold: "a.t is being loaded"},
		trust.Unseen:       {Hold: holdUnchecked},
	} {
		a.Reasons = []trust.Reason{{Cause: cause, Tenant: "a", Why: "why", Table: &row.Schema{Namespace: "a", Name: "t"}}}
		if got := verdictOf(a); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
