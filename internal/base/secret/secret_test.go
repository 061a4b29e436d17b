package secret

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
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
