package queue

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
)

const (
	// documentsTimeout bounds the read of a pull's documents. Other requests to the queue wait meanwhile.
	documentsTimeout = 10 * time.Second
	// documentPause is how long a message waits whose document is not ready.
	documentPause = 20 * time.Millisecond
	// unfitPause is how long a worker waits between its pulls while the documents do not fit the filter.
	unfitPause = 250 * time.Millisecond
	// maxReplaced is how many messages a pull removes because later ones replace them, before it returns.
	maxReplaced = 10_000
)

// notices are the leased messages of a pull whose documents are not read yet, and their events.
type notices struct {
	messages []*message
	events   []event.Event
}

// addDocuments delivers the notices of a pull with their documents. It removes those that need no delivery, and returns
// their number. If the documents cannot be read, it ends the leases, and sets the error of the pull.
func (q *Queue) addDocuments(ctx context.Context, p *pull) (removed int, err error) {
	leased := p.notices
	if p.notices = (notices{}); len(leased.messages) == 0 {
		return 0, nil
	}
	limited, cancel := context.WithTimeout(ctx, documentsTimeout)
	defer cancel()
	var results []consumers.FeedResult
	results, p.unread = q.cfg.Documents.Complete(limited, leased.events)
	stoppedAt := map[string]int{} // by key, the first message that cannot be delivered now
	var returned []int
	for i, m := range leased.messages {
		p.room, p.bytes = p.room+1, p.bytes-q.cfg.Documents.Size(&leased.events[i])
		if m.Replaces && p.unread == nil {
			results[i].Envelope = results[i].Replacing()
		}
		switch _, stopped := stoppedAt[m.Key]; {
		case stopped || p.unread != nil:
			returned = append(returned, i)
		case results[i].Err != nil:
			returned, stoppedAt[m.Key] = append(returned, i), i
		case results[i].Envelope == nil:
			q.state.remove(m)
			removed++
		default:
			p.deliver(m, q.cfg.Consumer.Append(nil, *results[i].Envelope))
		}
	}
	for _, i := range slices.Backward(returned) {
		m := leased.messages[i]
		m.Lease, m.Until = "", time.Time{}
		switch first, stopped := stoppedAt[m.Key]; {
		case !stopped || i != first:
		case errors.Is(results[i].Err, consumers.ErrLaterNotice):
			m.Until = q.parts.Now().UTC().Add(documentPause)
		default:
			m.Failures++
			err = errors.Join(err, q.park(ctx, m, results[i].Err.Error()))
		}
		q.state.save(m)
	}
	return removed, err
}

// withinChanges names the line that the messages of all rows share. A gap is exclusive in it.
var withinChanges = digest(scopePrefix + relay.AllChanges)

// documentLine returns the name of the line that has the messages of a notice's document, or "" for a gap.
func (m *message) documentLine() string {
	switch {
	case !slices.Contains(m.Shared, withinChanges):
		return ""
	case len(m.Exclusive) > 0: // the key is an expression
		return m.Exclusive[0]
	}
	return m.Key
}

// removeReplaced removes the dead messages that a later one of their document or a gap follows, and their letters.
func (q *Queue) removeReplaced(ctx context.Context) error {
	if q.cfg.Documents == nil {
		return nil
	}
	var replaced []*message
	for _, m := range q.state.dead {
		name := m.documentLine()
		if name == "" || len(replaced) == maxChores {
			continue
		}
		line := q.state.lines[name].all
		if i := slices.IndexFunc(line, func(later *message) bool { return later.Number > m.Number && later.documentLine() == name }); i >= 0 {
			line[i].Replaces = true
			q.state.save(line[i])
		} else if gaps := q.state.lines[withinChanges].exclusive; len(gaps) == 0 || gaps[len(gaps)-1].Number < m.Number {
			continue
		}
		q.state.remove(m)
		replaced = append(replaced, m)
	}
	return q.resolve(ctx, replaced)
}
