package daemon

import (
	"context"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/store/deadletter"
)

// alertKind is the sender of alerts about dead letters.
func alertKind() kindEntry { return kindEntry{open: openAlert} }

func openAlert(_ context.Context, h *host) (kind.Service, error) {
	c := h.Config.DeadLetters.Alert
	if c == nil {
		return kind.Service{}, nil
	}
	a, err := deadletter.NewAlert(deadletter.AlertConfig{
		URL: c.URL.Reveal(), Secret: c.Secret.Reveal(), Depth: c.Depth, Age: c.Age.D(), CAFile: h.Config.Path(c.CAFile),
		RenewableURL: c.URL.Renewable(), RenewableSecret: c.Secret.Renewable(),
	}, h.Letters, h.Control, h.Logger)
	if err != nil {
		return kind.Service{}, err
	}
	return kind.Service{Jobs: []func(context.Context) error{a.Run}, Expose: func(parts *httpapi.Parts) error {
		parts.Alert = a
		return nil
	}}, nil
}
