package deadletter

import "testing"

func TestDiscardedDocumentStaysUnwritten(t *testing.T) {
	ctx, home := t.Context(), openControl(t, t.TempDir())
	s := open(t, home)
	withdrawn := func(projector string, want bool) {
		t.Helper()
		if got, err := ReadFailed(ctx, home, projector, "1"); got != want || err != nil {
			t.Fatalf("%s: ReadFailed returns %t, %v", projector, got, err)
		}
		elsewhere, _, err := ReadUnwritten(ctx, home, projector, 10)
		must(t, err)
		for _, u := range []Unwritten{s.Unwritten(projector), open(t, home).Unwritten(projector), elsewhere} {
			if _, got, err := u.Failed(ctx, "1"); got != want || err != nil || u.Empty() == want || u.Count != s.Discarded(projector) || s.Empty(projector) == want {
				t.Fatalf("%s: got %t, %v, %d letters", projector, got, err, u.Count)
			}
		}
	}
	l := Letter{Projector: "v.cache", View: "v", Generation: 1, DocumentID: "1", Offset: 5, Payload: []byte("{}"), Reason: "no"}
	must(t, s.Park(ctx, l))
	for _, want := range []bool{true, false} {
		if found, err := s.Discard(ctx, letterID(&l)); found != want || err != nil {
			t.Fatalf("got %t, %v", found, err)
		}
	}
	withdrawn("v.cache", true)
	stub, _, err := s.get(ctx, letterID(&l))
	if _, found, _ := s.Get(ctx, stub.ID); found || err != nil || stub.Payload != nil || s.Count("v.cache")+len(list(t, s, Filter{})) > 0 {
		t.Errorf("the stub is visible, or has data: %+v, %v", stub, err)
	}
	_, err = s.Move(ctx, Filter{WithStubs: true}, "v.cache-g1", nil)
	must(t, err)
	withdrawn("v.cache", false)
	withdrawn("v.cache-g1", true)
	_, err = s.DiscardAll(ctx, Filter{WithStubs: true}, nil, nil)
	must(t, err)
	withdrawn("v.cache-g1", false)
}
