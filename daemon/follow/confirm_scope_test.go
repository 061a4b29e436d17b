package follow

import (
	"testing"

	"github.com/lanternist/lanternist/cdc/ingest"
)

func TestPartialCheckDoesNotCoverNewTenants(t *testing.T) {
	all, one := scope{awaitNew: true}, scope{tenants: []string{"a"}}
	if partial := (ingest.Check{Partial: true}); all.isChecked(partial) || !one.isChecked(partial) {
		t.Errorf("it covers all tenants: %t, and a known one: %t", all.isChecked(partial), one.isChecked(partial))
	}
	if !all.isChecked(ingest.Check{}) {
		t.Error("a complete check does not cover all tenants")
	}
}
