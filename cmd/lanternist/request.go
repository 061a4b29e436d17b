package main

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
)

// withAPI sends the requests of do to the daemon. If no daemon runs, serve opens the stores, and this process answers
// the requests. Because do is then called twice, it must print nothing until its first request succeeds.
func (a *app) withAPI(cfg *config.Config, client *remote.Client, serve func(daemon.Offline, context.Context) error, do func(context.Context, *remote.Client) error) error {
	if err := do(a.ctx, client); !errors.Is(err, remote.ErrNoDaemon) {
		return err
	}
	return serve(daemon.Offline{Config: cfg, Log: a.logger(config.Log{Level: "warn"}), Version: version, Use: func(ctx context.Context, h http.Handler) error {
		err := do(ctx, remote.InProcess(h))
		if unfinished, ok := errors.AsType[*unfinishedError](err); ok {
			return unfinished.cause // the work ends with this process
		}
		return err
	}}, a.ctx)
}

// unfinishedError means that a command has stopped waiting for work that the daemon continues.
type unfinishedError struct {
	cause error
	note  string // what the daemon still does
}

func (e *unfinishedError) Error() string { return e.cause.Error() + "; " + e.note }

func (e *unfinishedError) Unwrap() error { return e.cause }

// pollEvery is how often the daemon is asked for its progress.
const pollEvery = 250 * time.Millisecond

// poll waits for pollEvery, and then replaces state with the daemon's answer for path. If ctx ends during the wait,
// poll returns an *unfinishedError with the context's cause and note.
func poll[T any](ctx context.Context, client *remote.Client, path string, state *T, note string) error {
	if err := backoff.Sleep(ctx, pollEvery); err != nil {
		return &unfinishedError{err, note}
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
