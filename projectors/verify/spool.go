package verify

import (
	"bufio"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// A spool sorts more entries than fit into memory.
//
// What does not fit goes to one file in the directory for temporary files. The file has no name, so it ends with the
// process. It is encrypted with a key that exists only in memory, so its blocks reveal nothing afterwards.

// errSpoolFull means that the entries exceed spoolBounds.File.
var errSpoolFull = errors.New("the temporary file has reached its limit")

// spoolBounds bound a spool, in bytes. A spoolReader needs another 32 KiB, and one entry, for each Memory bytes of the file.
type spoolBounds struct{ Memory, File int64 }

// spoolEntry is a value with the key that it is sorted by. Keys may repeat.
type spoolEntry struct {
	Key   string
	Value []byte
}

const (
	entryOverhead = 64 // bytes of memory besides key and value
	bufferSize    = 32 << 10
)

// spool collects entries. It is not safe for concurrent use.
type spool struct {
	limits  spoolBounds
	entries []spoolEntry // that are not in the file
	memory  int64        // of these

	file  *os.File // nil until the entries exceed the memory
	block cipher.Block
	runs  []sortedRun
	size  int64 // of the file
}

// sortedRun is a part of the file with sorted entries.
type sortedRun struct{ start, length int64 }

// newSpool returns an empty spool. The caller closes it.
func newSpool(limits spoolBounds) *spool { return &spool{limits: limits} }

// Add adds an entry, and keeps its value.
func (s *spool) Add(key string, value []byte) error {
	s.entries = append(s.entries, spoolEntry{key, value})
	if s.memory += int64(len(key) + cap(value) + entryOverhead); s.memory < s.limits.Memory {
		return nil
	}
	if err := s.spill(); err != nil {
		return fmt.Errorf("sort in %s: %w", os.TempDir(), err)
	}
	return nil
}

// Close removes the file.
func (s *spool) Close() error {
	if s.entries = nil; s.file == nil {
		return nil
	}
	return s.file.Close()
}

// spill writes the entries in memory as a run.
func (s *spool) spill() error {
	if s.file == nil {
		if err := s.create(); err != nil {
			return err
		}
	}
	s.sort()
	w := bufio.NewWriterSize(cipher.StreamWriter{S: s.stream(len(s.runs)), W: s.file}, bufferSize)
	start := s.size
	var record []byte
	for _, e := range s.entries {
		record = append(binary.AppendUvarint(record[:0], uint64(len(e.Key))), e.Key...)
		record = append(binary.AppendUvarint(record, uint64(len(e.Value))), e.Value...)
		if s.size += int64(len(record)); s.size > s.limits.File {
			return errSpoolFull
		}
		if _, err := w.Write(record); err != nil {
			return err
		}
	}
	clear(s.entries)
	s.entries, s.memory, s.runs = s.entries[:0], 0, append(s.runs, sortedRun{start, s.size - start})
	return w.Flush()
}

func (s *spool) create() (err error) {
	key := make([]byte, 32)
	if _, err := rand.Read(key); err != nil {
		return err
	}
	if s.block, err = aes.NewCipher(key); err != nil {
		return err
	}
	if s.file, err = os.CreateTemp("", "lanternist-sort-"); err != nil {
		return err
	}
	return os.Remove(s.file.Name())
}

func (s *spool) sort() {
	slices.SortFunc(s.entries, func(a, b spoolEntry) int { return strings.Compare(a.Key, b.Key) })
}

// stream returns the cipher of a run. Each run has counters of its own.
func (s *spool) stream(run int) cipher.Stream {
	iv := make([]byte, aes.BlockSize)
	binary.BigEndian.PutUint64(iv, uint64(run))
	return cipher.NewCTR(s.block, iv)
}

// Read returns a spoolReader of all entries. It may be called repeatedly. After it, nothing may be added.
func (s *spool) Read() (*spoolReader, error) {
	s.sort()
	rest := s.entries
	sources := []source{func() (e spoolEntry, err error) {
		if len(rest) == 0 {
			return e, io.EOF
		}
		e, rest = rest[0], rest[1:]
		return e, nil
	}}
	for i, r := range s.runs {
		in := cipher.StreamReader{S: s.stream(i), R: io.NewSectionReader(s.file, r.start, r.length)}
		sources = append(sources, readRun(bufio.NewReaderSize(in, bufferSize)))
	}
	return newReader(sources)
}

func readRun(in *bufio.Reader) source {
	part := func() ([]byte, error) {
		n, err := binary.ReadUvarint(in)
		if err != nil {
			return nil, err
		}
		b := make([]byte, n)
		_, err = io.ReadFull(in, b)
		return b, err
	}
	return func() (spoolEntry, error) {
		key, err := part()
		if err != nil {
			return spoolEntry{}, err
		}
		value, err := part()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return spoolEntry{string(key), value}, err
	}
}
