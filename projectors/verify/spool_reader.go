package verify

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// source returns sorted entries, and then io.EOF.
type source func() (spoolEntry, error)

// head is the next entry of a source.
type head struct {
	spoolEntry
	next source
}

// spoolReader returns the entries of a spool, ordered by the bytes of their keys.
type spoolReader struct {
	heads []head // the smallest key is last
}

func newReader(sources []source) (*spoolReader, error) {
	r := &spoolReader{}
	for _, s := range sources {
		if err := r.pull(s); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Peek returns the next entry, or false at the end.
func (r *spoolReader) Peek() (spoolEntry, bool) {
	if len(r.heads) == 0 {
		return spoolEntry{}, false
	}
	return r.heads[len(r.heads)-1].spoolEntry, true
}

// Skip passes the next entries that have a key, and returns their number.
func (r *spoolReader) Skip(key string) (n int, err error) {
	for e, ok := r.Peek(); ok && e.Key == key; e, ok = r.Peek() {
		last := len(r.heads) - 1
		next := r.heads[last].next
		r.heads = r.heads[:last]
		if err := r.pull(next); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

func (r *spoolReader) pull(next source) error {
	e, err := next()
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read a temporary file: %w", err)
	}
	at, _ := slices.BinarySearchFunc(r.heads, e.Key, func(h head, key string) int { return strings.Compare(key, h.Key) })
	r.heads = slices.Insert(r.heads, at, head{e, next})
	return nil
}
