package cache

import (
	"errors"
	"testing"
)

// TestForeignValuesAreOverwritten checks that a value which another program has put under a document's key is
// recognized, and that the next write replaces it.
func TestForeignValuesAreOverwritten(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	for id, text := range map[string]string{"1": `{"by":"hand"}`, "2": "", "3": "0000000000000000001x", "4": "99999999999999999999999999999999"} {
		mustWrite(t, g, 10, order(id, "7", "", `"right"`))
		must(t, commandsOf(s.client).Set(t.Context(), g.keys.documents+id, text, 0).Err())
		if _, _, err := s.Get(t.Context(), id); !errors.Is(err, ErrForeign) {
			t.Errorf("%q: got %v", text, err)
		}
		mustWrite(t, g, 10, order(id, "7", "", `"right"`))
		wantDocument(t, s, id, `"right" @10`)
	}
	wantLookup(t, s, byCustomer, "7", "1", "2", "3", "4")
}
