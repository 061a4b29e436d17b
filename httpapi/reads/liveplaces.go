package reads

import (
	"crypto/rand"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

const (
	// ticketLife bounds the time in which a ticket opens its query.
	ticketLife = 15 * time.Minute
	// ticketGrace is how long a new ticket keeps its place without a stream.
	ticketGrace = 10 * time.Second
	// ticketBytesMax bounds the queries and credentials that all tickets keep.
	ticketBytesMax = 64 << 20
)

// livePlaces counts the live queries of each caller, and keeps the tickets. A stream takes a place. A ticket also takes
// one, and shares it with its stream. If no place is free, a ticket without a stream is evicted, because closed pages
// leave such tickets behind. It is safe for concurrent use.
type livePlaces struct {
	most  int
	life  time.Duration
	grace time.Duration

	mu      sync.Mutex
	taken   int
	bytes   int // of all tickets
	callers map[liveCaller]*callerPlaces
	tickets map[access.Hash]*liveTicket
	idle    map[*liveTicket]struct{} // the tickets without a stream
}

// liveCaller identifies a principal across its tokens.
type liveCaller struct{ issuer, name string }

// callerPlaces has the places of one caller.
type callerPlaces struct {
	taken int
	idle  map[*liveTicket]struct{} // nil until it has a ticket
}

// liveTicket opens one query without a credential. Only the hash of its text is kept.
type liveTicket struct {
	request *liveRequest
	expires time.Time
	hash    access.Hash
	caller  liveCaller

	// livePlaces.mu guards the rest.
	expiry *time.Timer
	spare  time.Time     // from this time on, it may be evicted if it has no stream
	stream chan struct{} // closed when another stream uses the ticket; nil without a stream
}

func newLivePlaces(most int) *livePlaces {
	return &livePlaces{
		most: most, life: ticketLife, grace: ticketGrace,
		callers: map[liveCaller]*callerPlaces{}, tickets: map[access.Hash]*liveTicket{}, idle: map[*liveTicket]struct{}{},
	}
}

// enter takes a place for a stream without a ticket.
func (l *livePlaces) enter(p *access.Principal) (leave func(), _ *route.Problem) {
	l.mu.Lock()
	defer l.mu.Unlock()
	caller, refusal := l.take(p, 0)
	if refusal != nil {
		return nil, refusal
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.free(caller)
	}, nil
}

// issue returns the text of a new ticket, and when it expires.
func (l *livePlaces) issue(p *access.Principal, request *liveRequest) (string, time.Time, *route.Problem) {
	text := rand.Text()
	t := &liveTicket{request: request, expires: earliest(p.Expires, time.Now().Add(l.life)), hash: access.HashOf(text)}
	l.mu.Lock()
	defer l.mu.Unlock()
	var refusal *route.Problem
	if t.caller, refusal = l.take(p, request.size()); refusal != nil {
		return "", time.Time{}, refusal
	}
	l.tickets[t.hash], l.bytes = t, l.bytes+request.size()
	l.rest(t, time.Now().Add(l.grace))
	t.expiry = time.AfterFunc(time.Until(t.expires), func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.remove(t)
	})
	return text, t.expires, nil
}

// find returns the ticket of a text, or nil.
func (l *livePlaces) find(text string) *liveTicket {
	hash := access.HashOf(text)
	l.mu.Lock()
	defer l.mu.Unlock()
	if t := l.tickets[hash]; t != nil && !route.HasExpired(t.expires) {
		return t
	}
	return nil
}

// use gives the place of a ticket to a stream. It ends the ticket's former stream, whose client may have lost its
// connection unnoticed. replaced is closed when a later stream takes over. It is nil if the ticket no longer exists.
func (l *livePlaces) use(t *liveTicket) (replaced <-chan struct{}, leave func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tickets[t.hash] != t {
		return nil, nil
	}
	if t.stream != nil {
		close(t.stream)
	}
	own := make(chan struct{})
	t.stream = own
	l.wake(t)
	return own, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if t.stream == own && l.tickets[t.hash] == t {
			t.stream = nil
			l.rest(t, time.Now())
		}
	}
}

// count returns the number of places that are taken.
func (l *livePlaces) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.taken
}

// ticketCount returns the number of tickets.
func (l *livePlaces) ticketCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.tickets)
}

// take takes a place, and makes room for a ticket of this many bytes.
func (l *livePlaces) take(p *access.Principal, bytes int) (liveCaller, *route.Problem) {
	caller, most := liveCaller{p.Issuer, p.Name}, p.Limits.Live
	for most > 0 && l.callers[caller] != nil && l.callers[caller].taken >= most {
		if !l.evict(l.callers[caller].idle) {
			return caller, route.NewProblem(route.CodeTooManyLiveQueries, "the caller has %d live queries and tickets already; close one", most).RetryAfter(ticketGrace)
		}
	}
	for l.taken >= l.most || l.bytes+bytes > ticketBytesMax {
		if !l.evict(l.idle) {
			return caller, route.NewProblem(route.CodeOverloaded, "the server has reached its limit of live queries and tickets").RetryAfter(ticketGrace)
		}
	}
	if l.callers[caller] == nil {
		l.callers[caller] = &callerPlaces{}
	}
	l.callers[caller].taken++
	l.taken++
	return caller, nil
}

func (l *livePlaces) free(caller liveCaller) {
	l.taken--
	if l.callers[caller].taken--; l.callers[caller].taken == 0 {
		delete(l.callers, caller)
	}
}

// evict removes the idle ticket with the earliest spare time. It reports false if no ticket may be evicted yet.
func (l *livePlaces) evict(idle map[*liveTicket]struct{}) bool {
	var oldest *liveTicket
	for t := range idle {
		if oldest == nil || t.spare.Before(oldest.spare) {
			oldest = t
		}
	}
	if oldest == nil || oldest.spare.After(time.Now()) {
		return false
	}
	l.remove(oldest)
	return true
}

// remove forgets a ticket, unless that is done already.
func (l *livePlaces) remove(t *liveTicket) {
	if l.tickets[t.hash] != t {
		return
	}
	t.expiry.Stop()
	l.wake(t)
	delete(l.tickets, t.hash)
	l.bytes -= t.request.size()
	l.free(t.caller)
}

// rest records that a ticket has no stream.
func (l *livePlaces) rest(t *liveTicket, spare time.Time) {
	own := l.callers[t.caller]
	if own.idle == nil {
		own.idle = map[*liveTicket]struct{}{}
	}
	t.spare, own.idle[t], l.idle[t] = spare, struct{}{}, struct{}{}
}

// wake undoes rest.
func (l *livePlaces) wake(t *liveTicket) {
	delete(l.idle, t)
	delete(l.callers[t.caller].idle, t)
}

// earliest returns the earlier of two times. The zero time is later than all others.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
