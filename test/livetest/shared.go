package livetest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// Shared has the clients of several queries by their keys. The URL of each is the path of its query.
type Shared map[string]*Client

// Run follows all queries on one connection to cfg.URL, which ends in /v1/live, and returns the reason for its end.
// Another call resumes them. A query's problem only changes the State of its client.
func (s Shared) Run(ctx context.Context, cfg Config) error {
	var queries []map[string]string
	for key, c := range s {
		queries = append(queries, map[string]string{"key": key, "path": c.cfg.URL, "last_event_id": c.State().LastEventID})
	}
	body, err := json.Marshal(map[string]any{"queries": queries})
	if err != nil {
		return err
	}
	res, err := New(cfg).cfg.send(ctx, http.MethodPost, "", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer res.Body.Close()
	for _, c := range s {
		c.update(func(state *State) {
			state.awaitStart()
			state.Streams++
		})
	}
	err = s.dispatch(NewReader(res.Body))
	for _, c := range s {
		c.update(func(state *State) { state.Current, state.Err = false, err })
	}
	return err
}

// dispatch passes each event to the client that the last query event has named.
func (s Shared) dispatch(events *Reader) error {
	var query struct{ Key string }
	for {
		e, err := events.Next()
		switch {
		case err != nil:
		case len(e.Name) == 0: // the block has only retry
		case string(e.Name) == "query":
			err = json.Unmarshal(e.Data, &query)
		case s[query.Key] == nil:
			err = fmt.Errorf("%w: event %q belongs to the unknown query %q", ErrProtocol, e.Name, query.Key)
		default:
			err = s[query.Key].apply(e)
		}
		if problem, is := errors.AsType[*Problem](err); is && problem.Status != http.StatusUnauthorized {
			s[query.Key].update(func(state *State) {
				state.awaitStart()
				state.Err, state.Problems = problem, append(state.Problems, *problem)
			})
		} else if err != nil {
			return err
		}
	}
}

// awaitStart drops an incomplete batch of a query on a shared connection. Such a query needs no retry of its own.
func (s *State) awaitStart() {
	s.Reconnect()
	s.Current, s.hasRetry = false, true
}
