package secret

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRenew(t *testing.T) {
	var stored string
	var failure error
	v := New("old", func() (string, error) { return stored, failure })
	for _, step := range []struct {
		name, stored, refused, want string
		failure                     error
		changed, fails              bool
	}{
		{name: "unchanged", stored: "old", refused: "old", want: "old"},
		{name: "missing", failure: fs.ErrNotExist, refused: "old", want: "old", fails: true},
		{name: "empty", refused: "old", want: "old", fails: true},
		{name: "replaced", stored: "new", refused: "old", want: "new", changed: true},
		{name: "a second connection had the old text", stored: "new", refused: "old", want: "new", changed: true},
		{name: "the new text is refused", stored: "new", refused: "new", want: "new"},
	} {
		stored, failure = step.stored, step.failure
		changed, err := v.Renew(step.refused)
		if changed != step.changed || (err != nil) != step.fails || v.Text() != step.want || failure != nil && !errors.Is(err, failure) {
			t.Errorf("%s: changed %v, text %q, error %v", step.name, changed, v.Text(), err)
		}
	}
}

func TestFixedAndNil(t *testing.T) {
	var none *Value
	for v, want := range map[*Value]string{none: "", none.Or("a"): "a", Fixed("b").Or("a"): "b"} {
		if changed, err := v.Renew(want); changed || err != nil || v.Text() != want {
			t.Errorf("%q: changed %v, text %q, error %v", want, changed, v.Text(), err)
		}
	}
}

func TestIsNotPrinted(t *testing.T) {
	if text := fmt.Sprintf("%v %+[1]v %#[1]v %[1]s", struct{ V *Value }{Fixed("hunter2")}); strings.Contains(text, "hunter2") {
		t.Error(text)
	}
}

func TestOnlyARenewedSecretIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stored := "old"
		v := New(stored, func() (string, error) { return stored, nil })
		resumes := func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return AwaitChange(ctx, v.Refusal(errors.New("refused")))
		}
		if resumes() {
			t.Error("the first secret is tried again")
		}
		if stored = "new"; !resumes() {
			t.Error("a changed file is not tried")
		}
		if !resumes() {
			t.Error("a new secret that the service did not know yet is not tried again")
		}
	})
}
