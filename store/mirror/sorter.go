package mirror

import (
	"bufio"
	"bytes"
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// runBuffer is the least memory for reading one run. Beyond 4,096 runs, the memory of a sorter grows by this for each.
const runBuffer = 4 << 10

// sorter sorts more records than fit into memory. It writes them to a file in sorted runs, and then merges these. All
// keys must have the same prefix.
type sorter struct {
	m      *Mirror
	most   int // bytes of records in memory
	buffer *records

	path string
	file vfs.File // nil before the first run
	ends []int64  // of the runs in the file
	runs runs     // that have records left; nil before the merge
}

func (m *Mirror) newSorter(most int) *sorter {
	return &sorter{m: m, most: most, buffer: buffers.Get().(*records)}
}

// add adds a copy of a record. It must not be called after next.
func (s *sorter) add(key, value []byte) error {
	if s.buffer.add(key, 0, value); s.buffer.bytes < s.most {
		return nil
	}
	return s.writeRun()
}

// writeRun appends the records in memory to the file, each after the lengths of its key and value.
func (s *sorter) writeRun() (err error) {
	if s.file == nil {
		s.path = s.m.newFilePath(".runs")
		if s.file, err = s.m.cfg.fs.Create(s.path, vfs.WriteCategoryUnspecified); err != nil {
			return fmt.Errorf("create file: %w", err)
		}
		s.ends = []int64{0}
	}
	s.buffer.sort()
	w, end := bufio.NewWriterSize(s.file, 256<<10), s.ends[len(s.ends)-1]
	for _, it := range s.buffer.items {
		b := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(w.AvailableBuffer(), it.key), it.value)
		n, err := w.Write(append(append(b, s.buffer.key(it)...), s.buffer.value(it)...))
		if err != nil {
			return fmt.Errorf("write %s: %w", s.path, err)
		}
		end += int64(n)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("write %s: %w", s.path, err)
	}
	s.ends = append(s.ends, end)
	s.buffer.reset()
	return nil
}

// next returns the next records in the order of their keys, and reports whether they are the last ones. They are valid
// until the next call, and have no key twice.
func (s *sorter) next() (_ *records, last bool, err error) {
	if s.file == nil {
		s.buffer.sort()
		return s.buffer, true, nil
	}
	if s.runs == nil {
		if err := s.beginMerge(); err != nil {
			return nil, false, err
		}
	}
	for s.buffer.reset(); len(s.runs) > 0 && s.buffer.bytes < s.most; {
		r := s.runs[0]
		if n := len(s.buffer.items); n == 0 || !bytes.Equal(s.buffer.key(s.buffer.items[n-1]), r.key) {
			s.buffer.add(r.key, 0, r.value)
		}
		switch more, err := r.read(); {
		case err != nil:
			return nil, false, fmt.Errorf("read %s: %w", s.path, err)
		case more:
			heap.Fix(&s.runs, 0)
		default:
			heap.Pop(&s.runs)
		}
	}
	return s.buffer, len(s.runs) == 0, nil
}

func (s *sorter) beginMerge() error {
	if err := s.writeRun(); err != nil {
		return err
	}
	size := min(max(s.most/len(s.ends), runBuffer), 256<<10)
	for i, end := range s.ends[1:] {
		r := &run{from: bufio.NewReaderSize(io.NewSectionReader(s.file, s.ends[i], end-s.ends[i]), size)}
		more, err := r.read()
		if err != nil {
			return fmt.Errorf("read %s: %w", s.path, err)
		}
		if more {
			heap.Push(&s.runs, r)
		}
	}
	return nil
}

// reset removes all records, and the file.
func (s *sorter) reset() error {
	s.buffer.reset()
	file := s.file
	if s.file, s.runs = nil, nil; file == nil {
		return nil
	}
	defer s.m.removeFiles([]string{s.path})
	return file.Close()
}

// close is reset for a sorter that is not used again.
func (s *sorter) close() error {
	err := s.reset()
	buffers.Put(s.buffer)
	s.buffer = nil
	return err
}

// run reads the records of one run.
type run struct {
	from       *bufio.Reader
	lengths    [8]byte
	key, value []byte // of the present record; they share their memory
}

// read moves to the next record, and reports whether there is one.
func (r *run) read() (bool, error) {
	if _, err := io.ReadFull(r.from, r.lengths[:]); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return false, err
	}
	key, value := int(binary.BigEndian.Uint32(r.lengths[:])), int(binary.BigEndian.Uint32(r.lengths[4:]))
	both := slices.Grow(r.key[:0], key+value)[:key+value]
	r.key, r.value = both[:key], both[key:]
	_, err := io.ReadFull(r.from, both)
	return err == nil, err
}

// runs is a heap, ordered by the keys of the present records.
type runs []*run

func (h *runs) Len() int           { return len(*h) }
func (h *runs) Less(i, k int) bool { return bytes.Compare((*h)[i].key, (*h)[k].key) < 0 }
func (h *runs) Swap(i, k int)      { (*h)[i], (*h)[k] = (*h)[k], (*h)[i] }
func (h *runs) Push(r any)         { *h = append(*h, r.(*run)) }

func (h *runs) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
