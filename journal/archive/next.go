package archive

import (
	"context"
	"encoding/json"
	"fmt"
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
	stored, err := r.readNext(ctx)
	if err != nil {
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
	value, err := json.Marshal(nextFile{Format: nextFormat, Journal: id, First: first, Last: last})
	if err == nil {
		err = r.cfg.Control.Put(ctx, nextKey, value)
	}
	if err != nil {
		return 0, fmt.Errorf("store the range of the next file, batches %d-%d: %w", first, last, err)
	}
	return last, nil
}

// readNext returns the stored range, or the zero value.
func (r *Archiver) readNext(ctx context.Context) (stored nextFile, err error) {
	value, found, err := r.cfg.Control.Get(ctx, nextKey)
	if err == nil && found {
		err = json.Unmarshal(value, &stored)
	}
	if err != nil {
		return stored, fmt.Errorf("read the range of the next file: %w", err)
	}
	if stored.Format > nextFormat {
		return stored, fmt.Errorf("the range of the next file has format %d, and this version reads %d: run the version that wrote it", stored.Format, nextFormat)
	}
	return stored, nil
}
