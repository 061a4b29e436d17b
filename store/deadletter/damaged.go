package deadletter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// Damaged is the class of letters that cannot be read any more. Such a letter has only what its keys contain:
// projector, offset, generation and when it was parked, but not its document. It cannot be redriven. It is removed by
// Discard, and when the sink accepts a later version of its document.
const Damaged = "damaged"

// damaged is the stored form of a letter that cannot be read. It is kept unchanged for as long as the letter.
type damaged struct {
	entry entry
	value []byte
}

// read decodes a letter. For a damaged one it returns a letter of the class Damaged, so that the others can be listed.
func (s *Store) read(ctx context.Context, id string, value []byte) (Letter, error) {
	l, cause := decode(id, value)
	if cause == nil || errors.Is(cause, jsonrecord.ErrNewer) {
		return l, cause
	}
	projector, at, _ := split(id)
	e := entry{projector: projector, class: escape(Damaged)}
	name, err := unescape(projector)
	if err == nil {
		_, err = fmt.Sscanf(at, "%x.%d.%x", (*uint64)(&e.offset), &e.generation, &e.digest)
	}
	if err != nil {
		return Letter{}, fmt.Errorf("%w; its key is not valid either: %w", cause, err)
	}
	err = control.ListKeys(ctx, s.control, documentKeys(projector, e.digest), func(key string) error {
		if other, err := parseEntry(key); err == nil && other.id() == id {
			e = other
		}
		return nil
	})
	if err != nil {
		return Letter{}, err
	}
	l = Letter{
		ID: id, Projector: name, Generation: e.generation, Offset: e.offset, Class: Damaged, damaged: &damaged{e, slices.Clone(value)},
		Reason: fmt.Sprintf("%v; discard it, and rebuild the view if one of its documents is wrong: lanternist deadletters discard %s", cause, id),
		Time:   time.UnixMicro(e.time).UTC(),
	}
	l.Pieces, err = s.piecesOf(ctx, id)
	return l, err
}

// piecesOf finds the pieces of a letter by their keys.
func (s *Store) piecesOf(ctx context.Context, id string) (Pieces, error) {
	p := Pieces{Set: 1}
	for prefix, n := range map[string]*int{payloadPrefix: &p.Payload, eventPrefix: &p.Event} {
		all := pieceKeys(prefix, id)
		err := control.ListKeys(ctx, s.control, all, func(key string) error {
			text, _, _ := strings.Cut(key[len(all):], "/")
			set, err := strconv.Atoi(text)
			if err != nil {
				return fmt.Errorf("%q is no key of a dead letter's piece: %w", key, err)
			}
			if set > p.Set {
				p = Pieces{Set: set}
			}
			if set == p.Set {
				*n++
			}
			return nil
		})
		if err != nil {
			return p, fmt.Errorf("find the pieces of dead letter %s: %w", id, err)
		}
	}
	return p, nil
}
