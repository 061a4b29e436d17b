package node

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/store/control"
)

// storeTimeout bounds the write of an apply. The caller's context does not end it, because its result must be known.
const storeTimeout = time.Minute

// Target implements daemon.Settings.
func (l *leadership) Target() *shared.Target { return l.settings.get().stored.Target }

// SetStored implements daemon.Settings.
func (l *leadership) SetStored(c shared.Config) {
	l.settings.update(func(next *settingsState) { next.stored = c })
}

// Store implements daemon.Settings.
func (l *leadership) Store(ctx context.Context, store control.Store, cfg *config.Config, target *shared.Target) error {
	digest, err := shared.DigestOf(cfg)
	if err != nil {
		return err
	}
	next := shared.Config{Target: target, Digest: digest}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	if err := next.Write(ctx, store); err != nil {
		// The objects have changed already. The next leader begins with what is stored.
		l.end(fmt.Errorf("apply: %w", err))
		return err
	}
	l.Use(cfg, next)
	return nil
}

// Use implements daemon.Settings.
func (l *leadership) Use(cfg *config.Config, c shared.Config) {
	l.settings.update(func(next *settingsState) {
		next.cfg, next.stored, next.digest, next.opened = cfg, c, c.Digest, c.Digest
	})
}
