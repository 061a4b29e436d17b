package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
)

// inboxFollow is one live query of one user. At each node, it is open as a single stream and on a shared connection.
type inboxFollow struct {
	inboxQuery
	user    string
	streams []*inboxStream
	matches inboxTasks // at the last comparison
}

type inboxStream struct {
	*livetest.Client
	at     *installation
	shared bool
	last   livetest.State // at the last comparison
}

func (m *inboxModel) addFollows() {
	for _, user := range inboxUsers {
		id := fmt.Sprint(1 + m.r.IntN(inboxTaskCount))
		queries := append([]inboxQuery{{"", "true", "id", 0}, {"/" + id, "id = " + id, "id", 0}}, inboxWindows...)
		if m.cached {
			queries = append(queries, inboxLookup)
		}
		for _, q := range queries {
			f := &inboxFollow{inboxQuery: q, user: user}
			path := "/v1/live/tasks" + q.request + ifElse(q.limit > 0, fmt.Sprint("&limit=", q.limit), "")
			onEvent := func(e *livetest.Event) {
				if secret, has := m.secrets.Load(user); has && strings.Contains(string(e.Data), secret.(string)) {
					m.t.Errorf("%s sends %s a change from after the removal: %s", path, user, e.Data)
				}
			}
			for _, at := range m.nodes {
				f.streams = append(f.streams,
					&inboxStream{at: at, Client: livetest.New(livetest.Config{URL: at.base + path, Credential: inboxJWT(m.t, user), OnEvent: onEvent})},
					&inboxStream{at: at, Client: livetest.New(livetest.Config{URL: path, OnEvent: onEvent}), shared: true})
			}
			m.follows = append(m.follows, f)
		}
	}
}

// connect opens or resumes all live queries, and returns a function that closes them.
func (m *inboxModel) connect() (disconnect func()) {
	ctx, cancel := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	ended := func(name string, err error) {
		if ctx.Err() == nil || errors.Is(err, livetest.ErrProtocol) {
			m.t.Errorf("%s has ended: %v", name, err)
		}
	}
	type connection struct{ user, base string }
	connections := map[connection]livetest.Shared{}
	for i, f := range m.follows {
		for _, s := range f.streams {
			if !s.shared {
				running.Go(func() { ended(f.name(s), s.Run(ctx)) })
				continue
			}
			c := connection{f.user, s.at.base}
			if connections[c] == nil {
				connections[c] = livetest.Shared{}
			}
			connections[c][fmt.Sprint(i)] = s.Client
		}
	}
	for c, queries := range connections {
		cfg := livetest.Config{URL: c.base + "/v1/live", Credential: inboxJWT(m.t, c.user)}
		running.Go(func() { ended(fmt.Sprint("the connection ", c), queries.Run(ctx, cfg)) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

func (f *inboxFollow) name(s *inboxStream) string {
	return fmt.Sprintf("%s/v1/live/tasks%s of %s (shared: %t)", s.at.base, f.request, f.user, s.shared)
}

// compareFollows waits until each live query has the judge's result.
func (m *inboxModel) compareFollows(token string) {
	for _, f := range m.follows {
		before := f.matches
		f.matches = m.tasks(f.user, f.where, f.order)
		for _, s := range f.streams {
			now := m.awaitResult(f, s, token)
			m.cover("new start on a "+ifElse(s.shared, "shared connection", "single stream"),
				now.Starts > s.last.Starts && now.Streams == s.last.Streams && len(now.Problems) == len(s.last.Problems))
			m.cover("problem", len(now.Problems) > len(s.last.Problems))
			if f.limit > 0 && now.Streams == s.last.Streams {
				m.coverWindow(f, before, now.Starts > s.last.Starts)
			}
			s.last = now
		}
	}
}

// awaitResult returns the state of a stream once it is right. A wrong result whose position has reached the token
// fails at once.
func (m *inboxModel) awaitResult(f *inboxFollow, s *inboxStream, token string) (state livetest.State) {
	devstack.Eventually(m.t, reachWithin, func() error {
		if m.t.Failed() {
			m.t.FailNow()
		}
		if state = s.State(); !state.Current {
			return fmt.Errorf("%s has no stream: %w", f.name(s), state.Err)
		}
		err := f.compare(state.Order, bodiesOf(state), f.matches)
		if err == nil {
			return nil
		}
		err = fmt.Errorf("%s at %s, after %s: %w", f.name(s), state.Position, token, err)
		if reached, _, _ := strings.Cut(state.Position, "@"); parseLSN(m.t, reached) >= parseLSN(m.t, token) {
			m.t.Fatal(err)
		}
		return err
	})
	return state
}

// coverWindow counts what the last step has done to a window on an open stream.
func (m *inboxModel) coverWindow(f *inboxFollow, before inboxTasks, restarted bool) {
	was, is := f.firstPage(before), f.firstPage(f.matches)
	m.cover("window emptied", len(was) > 0 && len(is) == 0)
	m.cover("window refilled", !restarted && was.hasMoreThan(f.matches) && is.hasMoreThan(was) && !is.hasMoreThan(before))
	m.cover("window reordered", !restarted && len(is) == len(was) && !is.hasMoreThan(was) && !slices.Equal(is.ids(), was.ids()))
	m.cover("tie at the end of a window", strings.HasPrefix(f.order, "created") && len(f.matches) > f.limit &&
		textAt(m.t, f.matches[f.limit-1].Body, "created") == textAt(m.t, f.matches[f.limit].Body, "created"))
}
