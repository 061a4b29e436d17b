package deadletter

import "testing"

// TestEmptyDocumentID: a text key may be empty, and so may the id of the document that is parked.
func TestEmptyDocumentID(t *testing.T) {
	s := open(t, openControl(t, t.TempDir()))
	l := Letter{Projector: "notes.search", DocumentID: "", Offset: 3, Payload: []byte(`{"id":""}`), Class: "permanent", Reason: "the id is empty"}
	must(t, s.Park(t.Context(), l))
	park(t, s, "notes.search", "b", 4)
	var id string
	must(t, s.List(t.Context(), Filter{Projector: "notes.search"}, func(l Letter) error {
		if l.DocumentID == "" {
			id = l.ID
		}
		return nil
	}))
	if whole, ok, err := s.Get(t.Context(), id); !ok || err != nil || string(whole.Payload) != `{"id":""}` {
		t.Errorf("get %q: %+v, %t, %v", id, whole, ok, err)
	}
	if version, parked, err := s.Parked(t.Context(), "notes.search", ""); !parked || version != 3 || err != nil {
		t.Errorf("parked: version %d, %t, %v; want 3", version, parked, err)
	}
	must(t, s.Resolve(t.Context(), "notes.search", "", 3))
	if n := s.Count("notes.search"); n != 1 {
		t.Errorf("%d letters are left, want that of document b", n)
	}
	must(t, s.Park(t.Context(), l))
	if ok, err := s.Discard(t.Context(), id); !ok || err != nil {
		t.Errorf("discard: %t, %v", ok, err)
	}
}
