package output

import "testing"

func TestCount(t *testing.T) {
	for n, want := range map[int]string{0: "0 batches", 1: "1 batch", 1001: "1,001 batches"} {
		if got := Count(n, "batch", "batches"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
