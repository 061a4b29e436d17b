package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
)

// letterbox stores the dead letters of one generation. While a generation is being built, its letters have a projector
// name of their own. So its writes cannot resolve letters of the live generation, nor the reverse. After the promotion,
// adopt moves them to the projector's name.
type letterbox struct {
	set        *generationSet
	name       string // of the projector in the letters
	generation int
}

func (gs *generationSet) letterbox(generation int, building bool) letterbox {
	box := letterbox{set: gs, name: gs.cfg.Name, generation: generation}
	if building {
		box.name = gs.generationName(generation)
	}
	return box
}

// park stores a dead letter of a document that was finally refused. It replaces older letters of the document.
// from is the view that has composed it, which may be older than the wanted one.
func (b letterbox) park(ctx context.Context, from *views.View, d views.Document, version event.Offset, reason error, attempts int) error {
	letter := deadletter.Letter{
		Projector: b.name, View: b.set.wanted.Load().View.Name(), Generation: b.generation, DocumentID: d.ID,
		Offset: version, Payload: d.Body, Reason: reason.Error(), Class: sink.Class(reason).String(), Attempts: attempts,
	}
	if _, ok := errors.AsType[textError](reason); ok {
		letter.Class = deadletter.Unembedded
	}
	for _, table := range from.Schemas() {
		letter.Tables = append(letter.Tables, table.OID)
	}
	err := b.set.repeat(ctx, "park document "+d.ID, func() error { return b.set.letters.Supersede(ctx, letter) })
	if err != nil {
		return err
	}
	b.set.counters.parked.Add(1)
	b.set.log.Error("document parked", "document", d.ID, "offset", version, "generation", b.generation, "attempts", attempts,
		"reason", letter.ReasonWithoutData())
	return nil
}

// empty reports whether there is nothing to resolve.
func (b letterbox) empty() bool { return b.set.letters.Empty(b.name) }

// resolve removes the document's letters up to a version that was applied, or parked again.
func (b letterbox) resolve(ctx context.Context, documentID string, version event.Offset) error {
	if b.empty() {
		return nil
	}
	return b.set.repeat(ctx, "resolve letters of "+documentID, func() error {
		return b.set.letters.Resolve(ctx, b.name, documentID, version)
	})
}

// adopt gives the letters of this generation, which is now live, the projector's name. Letters of another generation
// get the name of their generation, because their documents are still missing there. If that generation no longer
// exists, they are discarded.
func (b letterbox) adopt(ctx context.Context) error {
	r := b.set
	return r.repeat(ctx, fmt.Sprintf("adopt letters of generation %d", b.generation), func() error {
		if err := r.moveLetters(ctx, r.generationName(b.generation), r.cfg.Name, nil); err != nil {
			return err
		}
		others := map[int]bool{}
		err := r.visitLetters(ctx, r.cfg.Name, func(l deadletter.Letter) error {
			others[l.Generation] = l.Generation != b.generation
			return nil
		})
		if err != nil {
			return err
		}
		for generation, other := range others {
			if !other {
				continue
			}
			of := func(l *deadletter.Letter) bool { return l.Generation == generation }
			if _, held := r.inventory.get(generation); held {
				err = r.moveLetters(ctx, r.cfg.Name, r.generationName(generation), of)
			} else {
				_, err = r.letters.DiscardAll(ctx, deadletter.Filter{Projector: r.cfg.Name, WithStubs: true}, of, nil)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// moveLetters moves letters to another projector name.
func (gs *generationSet) moveLetters(ctx context.Context, from, to string, which func(*deadletter.Letter) bool) error {
	if gs.letters.Empty(from) {
		return nil
	}
	_, err := gs.letters.Move(ctx, deadletter.Filter{Projector: from, WithStubs: true}, to, which)
	gs.status.change.partDone()
	return err
}

// discard removes the letters of a generation that no longer exists or is being given up.
func (b letterbox) discard(ctx context.Context) error {
	r := b.set
	if r.letters.Empty(r.generationName(b.generation)) {
		return nil
	}
	_, err := r.letters.DiscardAll(ctx, deadletter.Filter{Projector: r.generationName(b.generation), WithStubs: true}, nil, nil)
	return err
}

func (gs *generationSet) visitLetters(ctx context.Context, name string, visit func(deadletter.Letter) error) error {
	if gs.letters.Empty(name) {
		return nil
	}
	return gs.letters.List(ctx, deadletter.Filter{Projector: name, WithStubs: true}, visit)
}

// visitParked calls visit with the document of each letter under a projector's name, up to an offset. visit may resolve
// letters.
func (gs *generationSet) visitParked(ctx context.Context, name string, upTo event.Offset, visit func(id string) error) error {
	for next := (deadletter.Filter{Projector: name, Limit: compareBatch, WithStubs: true}); !gs.letters.Empty(name); {
		var ids []string
		var last string
		err := gs.repeat(ctx, "list dead letters", func() error {
			ids, last = nil, ""
			return gs.letters.List(ctx, next, func(l deadletter.Letter) error {
				if last = l.ID; l.Class != deadletter.Damaged && l.Offset <= upTo {
					ids = append(ids, l.DocumentID)
				}
				return nil
			})
		})
		if err != nil || last == "" {
			return err
		}
		for _, id := range ids {
			if err := visit(id); err != nil {
				return err
			}
		}
		next.After = last
	}
	return nil
}
