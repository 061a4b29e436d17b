package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestEraseFailsUntilAllNodesHaveConfirmed(t *testing.T) {
	for _, c := range []struct {
		store               string
		json, dryRun, fails bool
	}{{store: "nodes", fails: true}, {store: "nodes", json: true, fails: true}, {store: "nodes", dryRun: true}, {store: "mirror"}} {
		var out strings.Builder
		e := wire.Erasure{DryRun: c.dryRun, Stores: []wire.ErasureStore{{Store: c.store, Left: []string{"a remainder"}}}}
		err := (&eraseCmd{JSON: c.json}).print(&app{stdout: &out}, &e)
		if (err != nil) != c.fails || !strings.Contains(out.String(), "a remainder") {
			t.Errorf("%+v: %v after the report:\n%s", c, err, &out)
		}
	}
}
