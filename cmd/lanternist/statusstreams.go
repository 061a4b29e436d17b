package main

import (
	"cmp"
	"errors"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
)

// checkStreams returns an error for each projector of events that has stopped, or waits for a correction that no
// preparation brings. Readiness covers only views.
func checkStreams(s *wire.Status) error {
	var errs []error
	for _, p := range s.Projectors {
		if p.View == "" && (p.State == projectors.StateStopped || p.State == projectors.StateWaiting && s.Preparation == nil) {
			errs = append(errs, errors.New(output.Escapef("%s is %s: %s", p.Projector, string(p.State), cmp.Or(p.Error, "see the daemon's log"))))
		}
	}
	return errors.Join(errs...)
}

// keptText returns the note about a removed relay or queue.
func keptText(k wire.KeptBacklog) string {
	text := output.Escapef("\n%s is not configured; kept: its position %s", k.Projector, k.Offset.String())
	if k.Messages > 0 {
		text += ", " + output.Count(k.Messages, "message", "messages")
	}
	if k.Expired {
		text += "\n  the journal no longer has all events after that position"
	}
	return text + output.Escapef("\n  configure it again to continue, or run: lanternist apply --delete-backlog %s\n", k.Projector)
}
