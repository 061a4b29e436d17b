package check

import (
	"strings"
	"testing"
)

func TestRecommendUsed(t *testing.T) {
	mirror := func(mib int64) *Cost { return &Cost{MirrorBytes: mib << 20} }
	for name, e := range map[string]*Estimate{
		"failed":        {Error: "locked"},
		"already set":   {Used: mirror(500)},
		"few bytes":     {All: mirror(90), Used: mirror(1)},
		"a small share": {All: mirror(1000), Used: mirror(800)},
	} {
		if notes := recommendUsed(e); notes != nil {
			t.Errorf("%s: %v", name, notes)
		}
	}
	notes := recommendUsed(&Estimate{All: mirror(1000), Used: mirror(700)})
	if len(notes) != 1 || !strings.Contains(notes[0].What, "700.0 MiB instead of 1000.0 MiB") {
		t.Error(notes)
	}
}
