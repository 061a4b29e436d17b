package deadletter

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/base/jsonrecord"
)

// A letter of a later version is not taken for a damaged one, which the messages would advise to discard.
func TestLaterFormatIsRefused(t *testing.T) {
	value, err := encode(&Letter{Projector: "relay.a", Keys: []string{"key:a"}})
	if err != nil || !strings.Contains(string(value), `"format":2`) {
		t.Fatalf("a letter is stored as %s: %v", value, err)
	}
	_, err = (&Store{}).read(t.Context(), "id", []byte(`{"keys":{"a":1},"format":3}`))
	if !errors.Is(err, jsonrecord.ErrNewer) || !strings.Contains(err.Error(), "format 3") {
		t.Errorf("the error is %v", err)
	}
}
