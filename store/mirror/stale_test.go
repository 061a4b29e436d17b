package mirror

import (
	"fmt"
	"testing"
)

// rewordedError is an error with another text.
type rewordedError struct{ error }

func (rewordedError) Error() string   { return "other words" }
func (e rewordedError) Unwrap() error { return e.error }

func TestMissedChangesOfReleasedFailures(t *testing.T) {
	for stored, want := range map[string]bool{
		`unchanged value is not in the mirror: row "1"; the table must be loaded again`:                     true,
		`a row has taken the key of one that was removed without an event: "1"`:                             true,
		`two rows have the same key: a row has taken the key of one that was removed without an event: "1"`: true,
		`two rows have the same key: "1"`: false,
	} {
		if MissedChanges(stored) != want {
			t.Errorf("%s: want %t", stored, want)
		}
	}
}

func TestMissedChangesOfRewordedErrors(t *testing.T) {
	for kind, want := range map[error]bool{ErrUnknownValue: true, errStaleKey: true, ErrNoKey: false} {
		m, _, _ := orders(t)
		b := m.Begin()
		b.Forsake(1, rewordedError{kind})
		must(t, b.Commit(1, 10, true))
		b.Discard()
		if stored := m.Forsaken()[1]; stored == "" || MissedChanges(stored) != want {
			t.Errorf("%v is stored as %q; want missed changes: %t", kind, stored, want)
		}
		if why := fmt.Errorf("%w: row 1", kind); storedFailure(why) != why.Error() {
			t.Errorf("%q is stored as %q", why, storedFailure(why))
		}
	}
}
