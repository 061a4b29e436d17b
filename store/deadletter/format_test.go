package deadletter

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// A letter of a later version is not taken for a damaged one, which the messages would advise to discard.
func TestLaterFormatIsRefused(t *testing.T) {
	value, err := encode(&Letter{Projector: "relay.a", Keys: []string{"key:a"}})
	if err != nil || !strings.Contains(string(value), `"format":2`) {
		t.Fatalf("a letter is stored as %s: %v", value, err)
	}
	_, err = (&Store{}).read(t.Context(), "id", []byte(`{"keys":{"a":1},"format":4}`))
	if !errors.Is(err, jsonrecord.ErrNewer) || !strings.Contains(err.Error(), "format 4") {
		t.Errorf("the error is %v", err)
	}
}

// Two ids that JSON would make equal have their own letters.
func TestIDThatIsNotUTF8(t *testing.T) {
	s := open(t, openControl(t, t.TempDir()))
	park(t, s, "notes.search", "b\xe8", 3)
	park(t, s, "notes.search", "b\xe9", 4)
	must(t, s.Resolve(t.Context(), "notes.search", "b\xe8", 5))
	if version, parked, err := s.Parked(t.Context(), "notes.search", "b\xe9"); !parked || version != 4 || err != nil || s.Count("notes.search") != 1 {
		t.Errorf("parked: version %d, %t, %v, with %d letters; want 4, and one letter", version, parked, err, s.Count("notes.search"))
	}
	const format3 = `{"id":"x","projector":"notes.search","document_id":"b\ufffd","offset":4,"format":3,"raw_id":"Yuk="}`
	if l, err := decode("x", []byte(format3)); err != nil || l.DocumentID != "b\xe9" {
		t.Errorf("the stored letter has the id %q: %v", l.DocumentID, err)
	}
}

// Letters of format 1 have no number.
func TestFirstFormatIsRead(t *testing.T) {
	const format1 = `{"id":"x","projector":"orders.cache","view":"orders","generation":2,"document_id":"42","offset":7,` +
		`"payload_size":9,"reason":"refused","class":"permanent","attempts":3}`
	want := Letter{
		ID: "x", Projector: "orders.cache", View: "orders", Generation: 2, DocumentID: "42", Offset: 7,
		PayloadSize: 9, Reason: "refused", Class: "permanent", Attempts: 3,
	}
	if got, err := decode("x", []byte(format1)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the letter is %+v, want %+v: %v", got, want, err)
	}
}
