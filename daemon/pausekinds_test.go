package daemon

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// Package httpapi looks for this method.
var _ interface{ ResumesByItself() bool } = comparedRunner{}

func TestAdviceGoesByKinds(t *testing.T) {
	var found diag.List
	found.Causef(diag.Cause{Kind: diag.NeedsApply}, "v.yaml", 1, "a column is gone")
	named := follow.Refusal(views.Problems(found), strings.Clone)
	other := follow.Refusal(errors.New("one\nthe name `lanternist schemas ack ` is taken"), strings.Clone)
	if follow.PauseHint(named, true, true) != "" || follow.PauseHint(other[1:], true, true) == "" {
		t.Errorf("only the second of %v and %v needs a hint", named, other[1:])
	}
	ack := follow.Pause{Kind: diag.NeedsAck, Text: "the key has changed"}
	if left := follow.StillBlocking(follow.Pauses{ack, other[1]}, named); len(left) != 1 || left[0] != other[1] {
		t.Errorf("after an acknowledgement, %v block", left)
	}
	left := follow.StillBlocking(follow.Pauses{ack}, other)
	if len(left) != 2 || left[1].Kind != diag.NeedsApply || !strings.HasSuffix(left[1].Text, "run `lanternist apply`") || other[1].Kind != diag.Other {
		t.Errorf("the refusal %v gives %v", other, left)
	}
}
