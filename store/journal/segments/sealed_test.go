package segments_test

import (
	"log/slog"
	"runtime"
	"testing"

	"github.com/lanternist/lanternist/store/journal/segments"
)

// TestFullSegmentsTakeNoMemory is not parallel: it looks at the memory of the whole process.
func TestFullSegmentsTakeNoMemory(t *testing.T) { //nolint:paralleltest // see above
	l, err := segments.Open(t.TempDir(), segments.Config{SegmentSize: 1 << 20}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	entry := make([]byte, 3<<20) // fills a segment by itself
	held := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := held()
	const count = 20
	for sequence := range uint64(count) {
		entry[0] = byte(sequence)
		if err := l.Append(t.Context(), sequence+1, entry); err != nil {
			t.Fatal(err)
		}
	}
	if after := held(); after > before+count/2*uint64(len(entry)) {
		t.Errorf("after %d full segments %d MiB more are held", count, (after-before)>>20)
	}
	for sequence := range uint64(count) {
		got, err := l.Read(t.Context(), sequence+1)
		if err != nil || len(got) != len(entry) || got[0] != byte(sequence) {
			t.Errorf("entry %d: %d bytes, %v", sequence+1, len(got), err)
		}
	}
}
