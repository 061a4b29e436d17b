package projectors

import (
	"bytes"
	"fmt"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// This file decides whether a sink's document belongs to a view, and whether it has the right body. Rounds, replays,
// repairs, builds and verification share these decisions. Each reads and writes the sink itself.

// RootKey returns the root key of a document id. It reports false if the view cannot produce the id.
func RootKey(v *views.View, id string) ([]byte, bool) {
	key, err := v.Key(id)
	if err != nil || v.ID(key) != id {
		return nil, false
	}
	return key, true
}

// IsOrphan reports whether a snapshot has no root row for an id, or the view cannot produce the id.
func IsOrphan(v *views.View, s *mirror.Snapshot, id string) (bool, error) {
	key, ok := RootKey(v, id)
	if !ok {
		return true, nil
	}
	found, err := v.Exists(s, key)
	if err != nil {
		return false, fmt.Errorf("look up root row of %s: %w", id, err)
	}
	return !found, nil
}

// Equality selects which bodies count as equal.
type Equality uint8

// The equalities.
const (
	AsJSON  Equality = iota // the same values; for reports, which must raise no false alarm
	AsBytes                 // the same text; for repairs, in which a needless write does no harm
)

// Verdict is the result of CompareBodies.
type Verdict uint8

// The verdicts.
const (
	Equal     Verdict = iota
	Missing           // the sink lacks the document
	Extra             // the sink has a document that should not exist
	Different         // the sink has another body
)

// CompareBodies compares the body in a sink with the wanted one. A nil body stands for no document.
func CompareBodies(held, want []byte, by Equality) Verdict {
	switch {
	case held == nil && want != nil:
		return Missing
	case held != nil && want == nil:
		return Extra
	case bytes.Equal(held, want), by == AsJSON && jsonscan.Same(held, want):
		return Equal
	}
	return Different
}
