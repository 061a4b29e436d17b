package live

import (
	"context"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// Read reads a query's result from the sink. It must see every write up to the watermark after; it may see later ones,
// and need not read from one snapshot. It calls add for each document, with the visible body and the sink's version.
// add keeps the body.
//
// Read returns nil only if it has added the whole result. It returns any error of add, and may return ErrTooLarge.
type Read func(ctx context.Context, after mirror.Progress, add func(Document) error) error

// readMax is the number of documents that a Read may add. Changes during the read may still bring their number down
// to MaxDocuments.
const readMax = 2 * MaxDocuments

// Begin returns the first result. Its position is not before that of the mirror at the registration. Begin must be
// called once, before Take.
//
// since is the offset of a position at which the client already has the result, or 0. Begin waits for that offset, and
// omits the puts of documents with a lower version. A query with a Window uses Window.Read, and read may be nil.
//
// After an error the subscription has ended. The error is that of read, the cause of ctx, or the reason of the end.
func (s *Subscription) Begin(ctx context.Context, since event.Offset, read Read) (Batch, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.ctx, func() { cancel(context.Cause(s.ctx)) })()
	err := s.load(ctx, since, read)
	if err == nil {
		select {
		case <-s.ready:
			return s.batch(true, since)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	s.End(err)
	return Batch{}, context.Cause(s.ctx)
}

// load reads the documents from the sink. A release makes them the result.
func (s *Subscription) load(ctx context.Context, since event.Offset, read Read) error {
	after, err := s.awaitRound(ctx, since)
	if err == nil {
		err = s.read(ctx, after, read)
	}
	if err == nil {
		s.settle()
	}
	return err
}

// awaitRound waits for the round that was running at the registration, and for an offset. It returns the position then.
// A search may not show that round's earlier writes before, and the subscription did not get them.
func (s *Subscription) awaitRound(ctx context.Context, since event.Offset) (mirror.Progress, error) {
	h := s.hub
	for {
		h.hubs.mu.Lock()
		position := h.position
		if position.Offset >= since && (covers(position, s.horizon)) {
			h.hubs.mu.Unlock()
			return position, nil
		}
		moved := h.moved.Next()
		h.hubs.mu.Unlock()
		select {
		case <-moved:
		case <-ctx.Done():
			return mirror.Progress{}, context.Cause(ctx)
		}
	}
}

// read calls a Read when fewer than Config.FirstReads others are running.
func (s *Subscription) read(ctx context.Context, after mirror.Progress, read Read) error {
	hs := s.hub.hubs
	select {
	case hs.reads <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-hs.reads }()
	if s.window != nil {
		return s.readWindow(ctx, after)
	}
	added := 0
	return read(ctx, after, func(d Document) error {
		if added++; added > readMax {
			return ErrTooLarge
		}
		return s.add(d.ID, change{d.Version, newBody(d.Body)})
	})
}

// add collects a document of the first read, unless a write since the registration has replaced it. Such a write wins
// with an equal version, because a repair changes a document without changing its version.
func (s *Subscription) add(id string, c change) error {
	h := s.hub
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	if !h.recent.replaced(id, c.version, s.serial) {
		s.collect(id, c, c.version)
		h.hubs.budget.enforce()
	}
	return context.Cause(s.ctx)
}

// settle requests a release at a position that no document of the first read is newer than. An earlier result would
// mix states, and could show a document again that the read has found to be deleted.
func (s *Subscription) settle() {
	h := s.hub
	horizon := h.observation.Horizon()
	h.hubs.mu.Lock()
	if s.phase == reading {
		s.phase, s.horizon = settling, horizon
		h.endRead(s)
		if h.highest > h.position.Offset {
			h.markDue(s)
		} else {
			s.release()
			h.hubs.budget.enforce()
		}
	}
	h.hubs.mu.Unlock()
}
