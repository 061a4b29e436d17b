package follow

import (
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/views/trust"
)

func hold(reason string) wire.Confirmation { return wire.Confirmation{Hold: reason} }

const (
	holdMoving    = "it is being moved or changed"
	holdUnchecked = "its tables have not been checked for migrations yet"
	holdAway      = "the source has not answered whether there was a migration"
)

// findings are the results of a look, for one token.
type findings struct {
	answered bool

	// Without an answer:
	away    bool // the cause is the source, and not the end of the request
	checked bool // the last check came after the token, and the view has all tenants of the scope

	// With an answer:
	early     bool   // the token is after the end of the source's log
	running   bool   // its transaction has not ended
	newTenant string // of the scope; the source has it, and the view lacks it
	changed   bool   // the catalog has something that the last check does not know
}

// step is what follows a look.
type step int

const (
	stepHold      step = iota // return the hold
	stepAdopt                 // request a check, which adds the tenant, and return the hold
	stepLastCheck             // conclude at the moment of the last check
	stepNewCheck              // wait for a check, then conclude at the moment of the look
	stepConclude              // conclude at the moment of the look
)

// decide returns what follows a look, with the hold if that ends the attempt.
func decide(f findings, addsTenants bool) (step, wire.Confirmation) {
	switch {
	case !f.answered && f.away && f.checked:
		return stepLastCheck, wire.Confirmation{}
	case !f.answered:
		return stepHold, hold(holdAway)
	case f.early:
		return stepHold, wire.Confirmation{Hold: "the source has not reached it", Early: true}
	case f.running:
		return stepHold, hold("its transaction is not visible yet")
	case f.newTenant != "" && addsTenants:
		return stepAdopt, hold("tenant " + f.newTenant + " is not part of it yet")
	case f.newTenant != "":
		return stepHold, hold("tenant " + f.newTenant + " is not part of it yet; run `lanternist apply`")
	case f.changed:
		return stepNewCheck, wire.Confirmation{}
	}
	return stepConclude, wire.Confirmation{}
}

// verdictOf returns what the known migrations demand of a read.
func verdictOf(a trust.Answer) wire.Confirmation {
	if len(a.Reasons) == 0 {
		return wire.Confirmation{Floor: a.Floor}
	}
	switch r := a.Reasons[0]; r.Cause {
	case trust.TenantPaused:
		return wire.Confirmation{Hold: "tenant " + r.Tenant + ": " + r.Why, Paused: true}
	case trust.Paused:
		return wire.Confirmation{Hold: r.Why, Paused: true}
	case trust.Rebuilding:
		return hold("it is being rebuilt after a migration")
	case trust.InDoubt:
		return hold(r.Table.QualifiedName() + " is being compared with the source: " + r.Why)
	case trust.Loading:
		return hold(r.Table.QualifiedName() + " is being loaded")
	}
	return hold(holdUnchecked)
}
