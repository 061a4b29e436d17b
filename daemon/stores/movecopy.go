package stores

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/store/cluster/pgstate"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// These limit the number of entries, and their size, in one write of a move.
const (
	moveEntries = 1000
	moveBytes   = 4 << 20
)

// copyJournal continues an earlier copy, unless the original has changed since.
func (m *mover) copyJournal(ctx context.Context) (err error) {
	if m.First, m.Last, err = m.from.Log.Bounds(ctx); err != nil {
		return err
	}
	next, err := m.resumeAt(ctx)
	if err != nil {
		return err
	}
	for next <= m.Last {
		entries, err := readEntries(ctx, m.from.Log, next, m.Last)
		if err != nil {
			return err
		}
		if err := journal.AppendEntries(ctx, m.to.Log, next, entries); err != nil {
			return fmt.Errorf("append from batch %d: %w", next, err)
		}
		next += uint64(len(entries))
		m.progress(stepCopy, int64(next-m.First), int64(m.Last-m.First+1))
	}
	return nil
}

// resumeAt returns the first batch that the copy lacks. It removes a copy that cannot be continued.
func (m *mover) resumeAt(ctx context.Context) (uint64, error) {
	first, last, err := m.to.Log.Bounds(ctx)
	switch {
	case err != nil || last == 0:
		return m.First, err
	case first == m.First && last <= m.Last:
		return last + 1, nil // verifyJournal compares the batches
	}
	return m.First, m.to.ReplaceLog(ctx, m.Journal)
}

// readEntries returns the entries from a sequence on: at least one, and none after last.
func readEntries(ctx context.Context, log journal.Log, from, last uint64) (entries [][]byte, err error) {
	if tables, ok := log.(*pgstate.Log); ok {
		if entries, err = tables.ReadMany(ctx, from); err != nil {
			return nil, fmt.Errorf("read from batch %d: %w", from, err)
		}
		return entries[:min(uint64(len(entries)), last-from+1)], nil
	}
	for size := 0; from <= last && size < moveBytes && len(entries) < moveEntries; from++ {
		entry, err := log.Read(ctx, from)
		if err != nil {
			return nil, fmt.Errorf("read batch %d: %w", from, err)
		}
		entries, size = append(entries, entry), size+len(entry)
	}
	return entries, nil
}

var errChanged = errors.New("the original has changed meanwhile: stop its daemon")

// verifyJournal compares every byte. It removes a copy that differs, so that the next attempt begins again.
func (m *mover) verifyJournal(ctx context.Context) error {
	for next := m.First; next <= m.Last; {
		copies, err := readEntries(ctx, m.to.Log, next, m.Last)
		if err != nil {
			return err
		}
		for len(copies) > 0 {
			originals, err := readEntries(ctx, m.from.Log, next, next+uint64(len(copies))-1)
			if err != nil {
				return err
			}
			for i, original := range originals {
				if !bytes.Equal(original, copies[i]) {
					return errors.Join(fmt.Errorf("the copy of batch %d differs from the original", next+uint64(i)), m.to.ReplaceLog(ctx, m.Journal))
				}
				m.Bytes += int64(len(original))
			}
			next, copies = next+uint64(len(originals)), copies[len(originals):]
		}
		m.progress(stepVerify, int64(next-m.First), int64(m.Last-m.First+1))
	}
	_, last, err := m.from.Log.Bounds(ctx)
	if err == nil && last != m.Last {
		return errChanged
	}
	return err
}

// copyControl replaces the entries of an earlier attempt by those of the original.
func (m *mover) copyControl(ctx context.Context) error {
	var ops []control.Op
	var size int
	flush := func() error {
		err := control.Apply(ctx, m.to.Control, ops...)
		ops, size = nil, 0
		return err
	}
	add := func(op control.Op) error {
		if op.Key == keyMove {
			return nil
		}
		if ops, size = append(ops, op), size+len(op.Value); len(ops) < moveEntries && size < moveBytes {
			return nil
		}
		return flush()
	}
	if err := control.ListKeys(ctx, m.to.Control, "", func(key string) error { return add(control.Op{Key: key, Delete: true}) }); err != nil {
		return err
	}
	err := m.from.Control.List(ctx, "", func(key string, value []byte) error { return add(control.Op{Key: key, Value: bytes.Clone(value)}) })
	if err != nil {
		return err
	}
	return flush()
}

func (m *mover) verifyControl(ctx context.Context) error {
	original, count, err := controlDigest(ctx, m.from.Control)
	if err != nil {
		return err
	}
	copied, _, err := controlDigest(ctx, m.to.Control)
	if err == nil && !bytes.Equal(original, copied) {
		return errors.New("the copy differs from the original; see that no daemon is running")
	}
	m.Entries = count
	return err
}

// controlDigest returns a digest and the number of all entries except the mark.
func controlDigest(ctx context.Context, kv control.Store) (digest []byte, count int, err error) {
	sum := sha256.New()
	err = kv.List(ctx, "", func(key string, value []byte) error {
		if key == keyMove {
			return nil
		}
		count++
		for _, part := range [][]byte{[]byte(key), value} {
			sum.Write(binary.AppendUvarint(nil, uint64(len(part))))
			sum.Write(part)
		}
		return nil
	})
	return sum.Sum(nil), count, err
}
