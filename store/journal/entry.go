package journal

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
)

// EntryHeaderSize is how many bytes of an entry ReadEntryHeader needs.
const EntryHeaderSize = headerSize

// Entry is the header of an entry: all that an archive needs to know of it. It is immutable.
type Entry struct{ header header }

// ReadEntry checks that b is a whole and undamaged entry. It does not look at the parts.
func ReadEntry(b []byte) (Entry, error) {
	h, err := readHeader(b)
	return Entry{h}, err
}

// ReadEntryHeader reads the header that b begins with. It does not check the entry's checksum, so a stored header needs
// a checksum of its own.
func ReadEntryHeader(b []byte) (Entry, error) {
	if len(b) < headerSize {
		return Entry{}, fmt.Errorf("%w: %d bytes, want at least %d", ErrMalformed, len(b), headerSize)
	}
	h, err := parseHeader(b)
	return Entry{h}, err
}

// EntrySize returns the size of the entry that b begins with, as its header has it. It reports false if b is too short.
func EntrySize(b []byte) (int, bool) {
	if len(b) < headerSize {
		return 0, false
	}
	return int(binary.BigEndian.Uint32(b[124:])), true
}

// Journal returns the identity of the journal that the entry belongs to.
func (e *Entry) Journal() ID { return e.header.id }

// Sequence returns the entry's place in the journal.
func (e *Entry) Sequence() uint64 { return e.header.sequence }

// First reports whether the entry is the first that the journal ever had.
func (e *Entry) First() bool { return e.header.previousSequence == 0 }

// Checksum returns the checksum of the entry.
func (e *Entry) Checksum() uint32 { return e.header.crc }

// PreviousChecksum returns the Checksum of the entry that this one was appended after.
func (e *Entry) PreviousChecksum() uint32 { return e.header.previousCRC }

// Size returns the entry's size in bytes.
func (e *Entry) Size() int { return int(e.header.length) }

// Position returns how many bytes all entries before this one have, including those that were trimmed.
func (e *Entry) Position() uint64 { return e.header.position }

// End returns the position after this entry.
func (e *Entry) End() uint64 { return e.header.end() }

// Events returns the number of events.
func (e *Entry) Events() int { return int(e.header.events) }

// Time returns when the entry was appended.
func (e *Entry) Time() time.Time { return e.header.time() }

// CommitLSN returns the commit LSN of the last transaction in this entry or an earlier one.
func (e *Entry) CommitLSN() pglogrepl.LSN { return e.header.lastCommitLSN }

// EndLSN returns the end of the last complete transaction in this entry or an earlier one.
func (e *Entry) EndLSN() pglogrepl.LSN { return e.header.endLSN }

// Last returns the offset of the entry's last event, or the offset with index 0 if it has no events.
func (e *Entry) Last() event.Offset { return e.header.last() }

// CommitTime returns the highest commit time up to the entry's end, by the source's clock.
func (e *Entry) CommitTime() time.Time { return time.UnixMicro(e.header.highestCommit).UTC() }

// DecodeEntry decodes a whole entry. The batch shares its memory.
func DecodeEntry(b []byte, schemas Schemas) (*Batch, error) { return decodeBatch(b, schemas) }

// ParseID reads an identity as String prints it.
func ParseID(s string) (id ID, err error) {
	raw, err := hex.DecodeString(strings.ReplaceAll(s, "-", ""))
	if copy(id[:], raw); err != nil || id.String() != s {
		return ID{}, fmt.Errorf("%q is not a journal's identity", s)
	}
	return id, nil
}
