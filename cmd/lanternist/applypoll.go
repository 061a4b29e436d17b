package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/views/plan"
)

const (
	// applyPatience is how long apply waits for the daemon to accept a change, and later for each report of its progress.
	applyPatience = 5 * time.Minute
	// slowAnswer is how long apply waits for an answer before it says so.
	slowAnswer = 5 * time.Second
)

// pollApply returns the progress of the latest apply. It waits while the daemon opens its stores again, or the cluster
// has no leader, and calls waiting with each new reason.
func pollApply(ctx context.Context, client *remote.Client, stage plan.Stage, waiting func(reason string)) (answer applyAnswer, err error) {
	limited, cancel := context.WithTimeout(ctx, applyPatience)
	defer cancel()
	const silent = "the daemon does not answer; it may be opening its stores again"
	reason, again := "", "to wait for the rest, run: lanternist apply --wait"
	if stage == plan.StagePrepare {
		again += " --prepare"
	}
	for {
		err = ifSlow(func() error { return client.Get(limited, "/v1/apply", nil, &answer) }, func() {
			if reason == "" {
				reason = silent
				waiting(reason)
			}
		})
		refused, _ := errors.AsType[*remote.AnswerError](err)
		switch {
		case err == nil:
			return answer, nil
		case ctx.Err() != nil:
			return answer, fmt.Errorf("%w; the daemon goes on: lanternist status", context.Cause(ctx))
		case limited.Err() != nil:
			return answer, fmt.Errorf("the change was accepted, but there is no progress after %v: %s; %s", applyPatience, reason, again)
		case refused != nil && refused.Status == http.StatusNotFound && stage == plan.StageSwitch:
			return answer, errors.New("the daemon has opened its stores again or another node leads, perhaps before the switch; run lanternist apply --wait again")
		case refused != nil && refused.Status == http.StatusNotFound:
			return answer, errors.New("the change was accepted, and the daemon continues it, but it has opened its stores again or " +
				"another node leads; " + again)
		case refused == nil || refused.Status != http.StatusServiceUnavailable && refused.Status != http.StatusGatewayTimeout:
			return answer, fmt.Errorf("the change was accepted, but its result is unknown: %w", err)
		case refused.Text != reason:
			reason = refused.Text
			waiting(reason)
		}
		_ = backoff.Sleep(limited, pollEvery) // the next request returns its error
	}
}

// ifSlow returns the error of a request. It calls notice if that takes longer than slowAnswer.
func ifSlow(request func() error, notice func()) error {
	done := make(chan error, 1)
	go func() { done <- request() }()
	select {
	case err := <-done:
		return err
	case <-time.After(slowAnswer):
		notice()
		return <-done
	}
}

// isUnanswered reports whether a request may have reached the daemon, and has no complete answer.
func isUnanswered(err error) bool {
	return errors.As(err, new(*url.Error)) || errors.Is(err, io.ErrUnexpectedEOF)
}
