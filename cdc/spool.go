package cdc

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/lanternist/lanternist/internal/disk"
)

const (
	// spoolChunk is how many bytes a spool collects in memory before it writes them.
	spoolChunk = 256 << 10
	// spoolReserve is how much disk space must stay free, beyond what the spooled changes need after the commit.
	spoolReserve = 256 << 20
	// spoolGrowth estimates that space, as a multiple of the spools. The journal has each row before and after its change.
	spoolGrowth = 3
)

// spoolSpace is the disk space that the spools of a connection share.
type spoolSpace struct {
	dir   string
	limit int64
	used  int64
}

// take reserves n bytes. It fails beyond the limit, or if the disk would become too full for journal and mirror.
func (s *spoolSpace) take(n int64) error {
	if s.used+n > s.limit {
		return fmt.Errorf("open transactions need more than the spool's %d bytes", s.limit)
	}
	if err := disk.CheckRoom(s.dir, spoolReserve+n+spoolGrowth*(s.used+n)); err != nil {
		return err
	}
	s.used += n
	return nil
}

// spool holds records until they are read once, in order. They include excluded columns and personal data. So its file
// has no name, and is encrypted with a key that exists only in memory. Nothing of it outlives the process.
//
// The file is a sequence of chunks of whole records:
//
//	length of the rest (4 bytes) | records, sealed with AES-GCM; the nonce is the chunk's offset
type spool struct {
	space *spoolSpace
	tail  []byte // room for a length, and the records that are not in the file; or empty

	file *os.File // nil until the first chunk is full
	seal cipher.AEAD
	size int64 // of the file
}

const chunkHeader = 4

// add appends a record, which consists of parts.
func (s *spool) add(parts ...[]byte) error {
	if len(s.tail) == 0 {
		s.tail = append(s.tail, make([]byte, chunkHeader)...)
	}
	for _, part := range parts {
		s.tail = append(s.tail, part...)
	}
	if len(s.tail) < spoolChunk {
		return nil
	}
	return s.write()
}

// write moves the tail to the file.
func (s *spool) write() error {
	if s.file == nil {
		if err := s.create(); err != nil {
			return fmt.Errorf("create a spool: %w", err)
		}
	}
	chunk := slices.Grow(s.tail, s.seal.Overhead())
	chunk = s.seal.Seal(chunk[:chunkHeader], s.nonce(s.size), chunk[chunkHeader:], nil)
	binary.BigEndian.PutUint32(chunk, uint32(len(chunk)-chunkHeader))
	if err := s.space.take(int64(len(chunk))); err != nil {
		return err
	}
	s.size += int64(len(chunk))
	if s.tail = chunk[:0]; cap(chunk) > 2*spoolChunk { // it had a large row
		s.tail = nil
	}
	if _, err := s.file.Write(chunk); err != nil {
		return fmt.Errorf("write to a spool: %w", err)
	}
	return nil
}

func (s *spool) create() error {
	var key [32]byte
	rand.Read(key[:]) // never fails
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return err
	}
	if s.seal, err = cipher.NewGCM(block); err != nil {
		return err
	}
	file, err := os.CreateTemp(s.space.dir, "spool-")
	if err != nil {
		return err
	}
	if err := os.Remove(file.Name()); err != nil { // some systems remove only closed files
		return errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	s.file = file
	return nil
}

func (s *spool) nonce(offset int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, s.seal.NonceSize()-8, s.seal.NonceSize()), uint64(offset))
}

// read returns the records of the chunk at an offset, in memory that is never used again, and the offset of the next
// chunk. The first offset is 0. After the last chunk, it returns no records.
func (s *spool) read(offset int64) (records []byte, next int64, err error) {
	if offset == s.size {
		records, s.tail = s.tail[min(chunkHeader, len(s.tail)):], nil
		return records, offset, nil
	}
	var header [chunkHeader]byte
	if _, err := s.file.ReadAt(header[:], offset); err != nil {
		return nil, 0, fmt.Errorf("read a spool at %d: %w", offset, err)
	}
	length := int64(binary.BigEndian.Uint32(header[:]))
	if next = offset + chunkHeader + length; next > s.size {
		return nil, 0, fmt.Errorf("read a spool at %d: a chunk ends after the file", offset)
	}
	records = make([]byte, length)
	if _, err = s.file.ReadAt(records, offset+chunkHeader); err == nil {
		records, err = s.seal.Open(records[:0], s.nonce(offset), records, nil)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("read a spool at %d: %w", offset, err)
	}
	return records, next, nil
}

// close frees the spool's space.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close() // its content is not needed
	}
	s.space.used -= s.size
	*s = spool{space: s.space}
}
