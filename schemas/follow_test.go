package schemas_test

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
)

func TestFollow(t *testing.T) {
	ctx, kv := t.Context(), store(t)
	readOnly := control.NewDraft(kv)
	readOnly.Freeze()
	leader, follower := open(t, kv), open(t, readOnly)
	seen := 0
	follower.OnNew(func(*row.Schema) { seen++ })
	narrow, wide := orders("id"), orders("id", "note")
	for i, step := range []struct {
		latest, other *row.Schema
		changed       bool
		seen          int
	}{{narrow, wide, true, 1}, {narrow, wide, false, 1}, {wide, narrow, true, 2}, {narrow, wide, true, 2}} {
		want, err := leader.Register(ctx, step.latest)
		if err != nil {
			t.Fatal(err)
		}
		if changed, err := follower.Follow(ctx); err != nil || changed != step.changed || seen != step.seen {
			t.Errorf("step %d: changed is %t, with %d new definitions: %v", i, changed, seen, err)
		}
		if got, err := follower.Register(ctx, step.latest); err != nil || got.ID != want.ID {
			t.Errorf("step %d: got %+v, %v, want definition %d", i, got, err, want.ID)
		}
		if _, err := follower.Register(ctx, step.other); !errors.Is(err, schemas.ErrNotRegistered) {
			t.Errorf("step %d: another definition than the latest: %v", i, err)
		}
	}
}
