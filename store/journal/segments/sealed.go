package segments

import (
	"sync"

	"github.com/hashicorp/raft-wal/types"
)

// filer creates segments that close their writer when they are full. raft-wal would read from the writer as long as the
// segment exists. It would then keep a buffer as large as the largest append: megabytes for each segment that the
// process has written.
type filer struct{ types.SegmentFiler }

// Create implements types.SegmentFiler.
func (f filer) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	return f.tail(info, f.SegmentFiler.Create)
}

// RecoverTail implements types.SegmentFiler.
func (f filer) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	return f.tail(info, f.SegmentFiler.RecoverTail)
}

func (f filer) tail(info types.SegmentInfo, open func(types.SegmentInfo) (types.SegmentWriter, error)) (types.SegmentWriter, error) {
	w, err := open(info)
	if err != nil {
		return nil, err
	}
	return &tail{filer: f.SegmentFiler, info: info, writer: w, reader: w}, nil
}

// tail is the segment that is being written. It can still be read after it is sealed.
type tail struct {
	filer types.SegmentFiler

	mu     sync.RWMutex // held for reading while the reader is used, so that it is not closed meanwhile
	info   types.SegmentInfo
	writer types.SegmentWriter // nil after it was closed
	reader types.SegmentReader
}

// Append implements types.SegmentWriter. raft-wal never calls it at the same time as Sealed, and only
// Sealed closes the writer.
func (t *tail) Append(entries []types.LogEntry) error {
	if t.writer == nil {
		return types.ErrSealed
	}
	return t.writer.Append(entries)
}

// Sealed implements types.SegmentWriter.
func (t *tail) Sealed() (sealed bool, indexStart uint64, err error) {
	if t.writer == nil {
		return true, t.info.IndexStart, nil
	}
	if sealed, indexStart, err = t.writer.Sealed(); sealed && err == nil {
		t.replaceWriter(indexStart)
	}
	return sealed, indexStart, err
}

// ForceSeal implements types.SegmentWriter.
func (t *tail) ForceSeal() (indexStart uint64, err error) {
	if t.writer == nil {
		return t.info.IndexStart, nil
	}
	return t.writer.ForceSeal()
}

// replaceWriter replaces the writer by a reader of the file. If the file cannot be opened for that, the writer stays.
func (t *tail) replaceWriter(indexStart uint64) {
	info := t.info
	info.IndexStart, info.MaxIndex = indexStart, t.writer.LastIndex()
	reader, err := t.filer.Open(info)
	if err != nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	_ = t.writer.Close() // everything in it is synced
	t.info, t.writer, t.reader = info, nil, reader
}

// LastIndex implements types.SegmentWriter.
func (t *tail) LastIndex() uint64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if t.writer == nil {
		return t.info.MaxIndex
	}
	return t.writer.LastIndex()
}

// GetLog implements types.SegmentReader.
func (t *tail) GetLog(index uint64) (*types.PooledBuffer, error) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.reader.GetLog(index)
}

// Close implements io.Closer.
func (t *tail) Close() error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.reader.Close()
}
