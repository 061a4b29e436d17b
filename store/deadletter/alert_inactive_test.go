package deadletter

import "testing"

func TestReplacedGenerationRaisesNoAlert(t *testing.T) {
	w := newWorld(t)
	must(t, w.letters.Park(t.Context(), Letter{Projector: "a.search", Generation: 1, DocumentID: "1", Offset: 1, Class: "permanent"}))
	a, _ := w.run(func(c *AlertConfig) { c.Depth = 1 })
	w.hook.hears(t, "raised a.search")
	_, err := w.letters.Move(t.Context(), Filter{Projector: "a.search"}, "a.search-g1", nil)
	must(t, err)
	w.hook.hears(t, "raised a.search", "cleared a.search")
	if raised := a.Status().Raised; len(raised) > 0 {
		t.Errorf("raised: %q", raised)
	}
}
