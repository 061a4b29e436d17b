package archive

import (
	"context"

	"github.com/lanternist/lanternist/internal/jsonrecord"
)

const (
	// nextKey is the key of nextFile in Config.Control.
	nextKey = "archive/next"
	// nextFormat is the format of nextFile.
	nextFormat = 1
)

// nextFile is the range of the file whose upload began last. A replaced leader may finish that upload at any time. So its
// successor writes the same range, because another one would overlap.
type nextFile struct {
	Format  int    `json:"format"`
	Journal string `json:"journal"`
	First   uint64 `json:"first"`
	Last    uint64 `json:"last"`
}

// chooseLast returns the last batch of the file that begins with first. It blocks until that file is due.
func (r *Archiver) chooseLast(ctx context.Context, first uint64) (uint64, error) {
	if r.cfg.Control == nil {
		return r.wait(ctx, first)
	}
	var stored nextFile
	if _, err := jsonrecord.Read(ctx, r.cfg.Control, nextKey, nextFormat, &stored); err != nil {
		return 0, err
	}
	id := r.journal.Identity()
	if stored.Journal == id && stored.First == first && stored.Last <= r.journal.Head().Offset.Sequence() {
		return stored.Last, nil
	}
	last, err := r.wait(ctx, first)
	if err != nil {
		return 0, err
	}
	return last, jsonrecord.Write(ctx, r.cfg.Control, nextKey, nextFile{Format: nextFormat, Journal: id, First: first, Last: last})
}
