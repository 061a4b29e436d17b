package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestWhatIsLeft(t *testing.T) {
	steps := []wire.Step{
		{Kind: "projector", Subject: "orders.redis", State: wire.StepFailed},
		{Kind: "object", Subject: "fold.job", State: wire.StepDone},
		{Kind: "object", Subject: "process.job", State: wire.StepFailed},
	}
	for n, want := range map[int]string{2: "What is left is carried out by the next apply", 3: "The daemon keeps trying to change process.job."} {
		if got := whatIsLeft(steps[:n]); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
