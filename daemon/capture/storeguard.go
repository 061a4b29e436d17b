package capture

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/kind"
)

// storeGuard implements kind.SourceGuard.
type storeGuard struct {
	source   *Source
	database *identity.Guard
	timeline int32
}

// GuardOf returns the guard of a source that is set up.
func GuardOf(s *Source) kind.SourceGuard {
	return storeGuard{s, identity.NewGuard(s.stores.Control), s.source.Timeline}
}

// IsAway implements kind.SourceGuard.
func (g storeGuard) IsAway() bool { return g.source.outage.Load() != nil }

// Timeline implements kind.SourceGuard.
func (g storeGuard) Timeline() int32 { return g.timeline }

// Admit implements kind.SourceGuard.
func (g storeGuard) Admit(ctx context.Context, conn *pgx.Conn) error {
	if outage := g.source.outage.Load(); outage != nil && slices.ContainsFunc(outage.Reasons, isOfOtherHistory) {
		return identity.ErrOtherSource
	}
	return g.database.Check(ctx, conn)
}
