package identity_test

import (
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
)

func TestEventsKeepTheirSourceThroughUpgrades(t *testing.T) {
	var r identity.Record
	r.Take(&cdc.State{SystemID: "17", Database: "shop"})
	for _, system := range []string{"18", "19"} {
		r.Continue(100)
		r.Take(&cdc.State{SystemID: system, Database: "shop"})
		if got := r.EventSource().String(); got != "lanternist://17/shop" || r.Source.SystemID != system {
			t.Errorf("events of system %s name %s", r.Source.SystemID, got)
		}
	}
}
