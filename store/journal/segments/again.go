package segments

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"

	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"
)

// After a failed sync, the system may take pages for written that are not. They are read correctly until they leave its
// memory, and the next sync succeeds. So Open writes again what the process before may have left in this state, and
// syncs it, before it relies on it. This is the last append of the last segment, because each earlier one was synced
// before the next began. It is also the metadata, whose two roots are written in turn.

// againBytes is how much is read and written in one piece.
const againBytes = 1 << 20

// A segment file has a header of segmentHeader bytes, then frames. Each frame has a header of frameHeader bytes: the
// first byte is the kind, and the last four are the payload's length. The payload is padded to a multiple of
// frameHeader. A commit ends an append. It has a checksum in the place of the length, and no payload.
const (
	segmentHeader = 32
	frameHeader   = 8

	frameEntry, frameIndex, frameCommit = 1, 2, 3
)

// tailFrames is what readFrames finds in the last segment's file.
type tailFrames struct {
	from, to int64 // the last append that was written whole; from the file's beginning when there is no other
	torn     int64 // header of an index behind it, of an append that was not written whole; 0: none
}

// readFrames reads the frames of a segment file.
func readFrames(file io.ReaderAt) (found tailFrames, err error) {
	var header [frameHeader]byte
	for at := int64(segmentHeader); ; {
		if _, err := file.ReadAt(header[:], at); errors.Is(err, io.EOF) {
			return found, nil
		} else if err != nil {
			return tailFrames{}, err
		}
		frame := at
		at += frameHeader
		switch header[0] {
		case frameEntry, frameIndex:
			if header[0] == frameIndex {
				found.torn = frame
			}
			length := int64(binary.LittleEndian.Uint32(header[4:]))
			at += (length + frameHeader - 1) / frameHeader * frameHeader
		case frameCommit:
			found = tailFrames{from: found.to, to: at}
		default:
			return found, nil // the end, or damage, which is found when the segment is read
		}
	}
}

// syncAgain writes what is in a file from one offset to another once more, in place, and syncs the file.
func syncAgain(file types.WritableFile, from, to int64) error {
	buf := make([]byte, min(againBytes, max(to-from, 0)))
	for from < to {
		n, err := file.ReadAt(buf[:min(int64(len(buf)), to-from)], from)
		if n == 0 && errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if _, err := file.WriteAt(buf[:n], from); err != nil {
			return err
		}
		from += int64(n)
	}
	return file.Sync()
}

// syncTail makes the last segment's last append durable. It removes an index without a commit, because the WAL would
// take the segment for closed, and could not read it.
func syncTail(dir string, d storage, name string) error {
	file, err := d.OpenWriter(dir, name)
	if err != nil {
		return err
	}
	frames, err := readFrames(file)
	if err == nil && frames.torn > 0 {
		_, err = file.WriteAt(make([]byte, frameHeader), frames.torn)
	}
	if err == nil {
		err = syncAgain(file, frames.from, frames.to)
	}
	return errors.Join(err, file.Close())
}

// metaMost is more than the metadata ever is.
const metaMost = 1 << 30

// syncMeta makes the metadata durable as it is read. Nothing may have it open.
func syncMeta(dir string, d storage) error {
	file, err := d.OpenWriter(dir, metadb.FileName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(syncAgain(file, 0, metaMost), file.Close())
}
