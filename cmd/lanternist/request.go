package main

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/internal/backoff"
)

// pollEvery is how often the daemon is asked for its progress.
const pollEvery = 250 * time.Millisecond

// poll waits for pollEvery, and then replaces state with the daemon's answer for path. If ctx ends during the wait,
// poll returns an error that wraps the context's cause. Its message ends with note, which tells the user what the daemon
// still does.
func poll[T any](ctx context.Context, client *remote.Client, path string, state *T, note string) error {
	if err := backoff.Sleep(ctx, pollEvery); err != nil {
		return fmt.Errorf("%w; %s", err, note)
	}
	*state = *new(T) // an answer omits empty members
	return client.Get(ctx, path, nil, state)
}

// setQuery sets a parameter, unless its value is empty.
func setQuery(q url.Values, name, value string) {
	if value != "" {
		q.Set(name, value)
	}
}

// setFlag sets a parameter to true, if on is true.
func setFlag(q url.Values, name string, on bool) {
	if on {
		q.Set(name, "true")
	}
}
