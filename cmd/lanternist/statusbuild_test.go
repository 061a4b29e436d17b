package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
)

func TestStatusShowsNoProgressOfAWaitingBuild(t *testing.T) {
	for step, runs := range map[projectors.Step]bool{projectors.StepFilling: true, projectors.StepWaiting: false} {
		var s wire.Status
		s.Projectors = append(s.Projectors, wire.ProjectorStatus{Projector: "orders.postgres", Build: &projectors.BuildProgress{Step: step}})
		var out strings.Builder
		if err := (&statusCmd{}).print(&app{stdout: &out}, &s); err != nil {
			t.Fatal(err)
		}
		if text := out.String(); strings.Contains(text, "0 of 0") != runs || strings.Contains(text, "until its switch") == runs {
			t.Errorf("%s:\n%s", step, text)
		}
	}
}
