package stream

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
)

// nameDocument adds the document of an event to its letter, and reports whether there is one.
func (p *Projector) nameDocument(l *deadletter.Letter, ev *event.Event) bool {
	if p.cfg.Document == nil {
		return false
	}
	sent, payload := p.cfg.Document(ev)
	if sent != nil {
		l.Sent, l.Payload = sent, payload
	}
	return sent != nil
}

// removeReplaced removes the letters that later ones replace. Those are durable, so a crash loses nothing.
// No letter may be in Retry.Send meanwhile, because the later one could overtake it.
func (p *Projector) removeReplaced(ctx context.Context) error {
	if p.cfg.Document == nil {
		return nil
	}
	done, err := p.inOrder(ctx)
	if err != nil {
		return err
	}
	defer done()
	return p.repeat(ctx, func() error {
		last := map[deadletter.Sent]*deadletter.Letter{}
		return p.eachLetter(ctx, func(l deadletter.Letter) error {
			var replaced []*deadletter.Letter
			switch {
			case l.Sent != nil:
				if earlier := last[*l.Sent]; earlier != nil {
					replaced = append(replaced, earlier)
				}
				last[*l.Sent] = &l
			case slices.ContainsFunc(l.Keys, func(key string) bool { return strings.HasPrefix(key, wholeGroup) }):
				replaced = slices.Collect(maps.Values(last))
				clear(last)
			}
			for _, earlier := range replaced {
				if err := p.remove(ctx, earlier); err != nil {
					return err
				}
			}
			return nil
		})
	})
}
