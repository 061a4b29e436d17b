package processes

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/process"
)

func TestFoldsOfCategory(t *testing.T) {
	all := []*envelopes.Fold{{Name: "cart", Category: "cart"}, {Name: "carts", Category: "cart"}, {Name: "orders", Category: "order"}}
	if got := foldsOfCategory(&process.Process{Name: "cart"}, all); len(got) != 1 || !got[0].Warning || !strings.Contains(got[0].What, "fold carts") {
		t.Errorf("got %v, want a warning of carts", got)
	}
}
