package journal_test

import (
	"testing"

	"github.com/lanternist/lanternist/journal"
)

func TestSkip(t *testing.T) {
	for _, complete := range []bool{true, false} {
		dir := t.TempDir()
		j := open(t, dir, journal.Config{})
		last := journal.Transaction(1, 2)
		last.Complete = complete
		if _, err := j.Append(t.Context(), []journal.Part{last}); err != nil {
			t.Fatal(err)
		}
		if err := journal.Skip(t.Context(), j.Journal, 20); err != nil {
			t.Fatal(err)
		}
		fill(t, j, 2, 2)
		j = cold(t, j, dir, journal.Config{})
		for sequence := uint64(2); sequence <= 21; sequence++ {
			b, err := j.Read(t.Context(), sequence)
			if err != nil || (b.Len() == 2) != (sequence == 2 || sequence == 21) {
				t.Fatalf("complete %v: batch %d is %+v: %v", complete, sequence, b, err)
			}
		}
	}
}
