package sinks

import (
	"cmp"
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/store/control"
)

// sourcePin ties the Postgres sink to the recorded source.
type sourcePin struct{ *identity.Guard }

func (p sourcePin) Refusal(ctx context.Context, conn *pgx.Conn) (string, error) {
	err := p.Check(ctx, conn)
	if errors.Is(err, identity.ErrOtherSource) {
		return err.Error(), nil
	}
	return "", err
}

// pinFor returns a pin if the views are in the source. store may be nil.
func pinFor(c *config.Config, store control.Store) postgres.Pin {
	if store == nil || !sameDatabase(c.Source.URL, c.Postgres.URL) {
		return nil
	}
	return sourcePin{identity.NewGuard(store)}
}

// sameDatabase reports whether two valid URLs have the same first host and database. Their roles may differ.
func sameDatabase(a, b config.Secret) bool {
	one, errOne := pgconnect.Parse(a.Renewable().Or(a.Reveal()))
	other, errOther := pgconnect.Parse(b.Renewable().Or(b.Reveal()))
	if errOne != nil || errOther != nil {
		return false
	}
	return one.Host == other.Host && one.Port == other.Port && cmp.Or(one.Database, one.User) == cmp.Or(other.Database, other.User)
}
