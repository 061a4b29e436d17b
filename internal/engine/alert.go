package engine

import (
	"context"

	"github.com/lanternist/lanternist/deadletter/alert"
	"github.com/lanternist/lanternist/httpapi"
)

// alertKind is the sender of alerts about dead letters.
func alertKind() kind { return kind{open: openAlert} }

func openAlert(_ context.Context, h *host) (service, error) {
	c := h.cfg.DeadLetters.Alert
	if c == nil {
		return service{}, nil
	}
	a, err := alert.New(alert.Config{URL: c.URL.Reveal(), Secret: c.Secret.Reveal(), Depth: c.Depth, Age: c.Age.D()}, h.Letters, h.Control, h.log)
	if err != nil {
		return service{}, err
	}
	return service{jobs: []func(context.Context) error{a.Run}, expose: func(parts *httpapi.Parts) error {
		parts.Alert = a
		return nil
	}}, nil
}
