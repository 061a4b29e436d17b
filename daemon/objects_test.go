package daemon

import (
	"maps"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/store/control"
)

func TestStoredIntents(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), Quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	put := func(name, text string) {
		if err := store.Put(t.Context(), objectIntents+name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	put("relay.a", `{"format":1,"remove":true,"after":65536,"journal":"j"}`)
	put("queue.b", `{"format":1,"keep":true}`)
	want := map[string]objectIntent{"relay.a": {Remove: true, After: 65536, Journal: "j"}, "queue.b": {Keep: true}}
	if got, err := readIntents(t.Context(), store); err != nil || !maps.Equal(got, want) {
		t.Errorf("read %+v, %v", got, err)
	}
	put("queue.b", `{"format":2,"keep":{}}`)
	if _, err := readIntents(t.Context(), store); err == nil || !strings.Contains(err.Error(), "has format 2") {
		t.Errorf("a newer format: %v", err)
	}
}
