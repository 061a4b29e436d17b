package capture

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyAddresses    = "identity/addresses"
	addressesFormat = 1
)

// usedAddresses has the hosts and ports that source.url has named while it led to the source. Only they distinguish a
// restored source from a copy for staging.
type usedAddresses struct {
	Format    int      `json:"format"`
	Addresses []string `json:"addresses"`
}

// readAddresses returns the stored addresses. The state of an earlier release has none.
func readAddresses(ctx context.Context, store control.Store) ([]string, error) {
	var used usedAddresses
	_, err := jsonrecord.Read(ctx, store, keyAddresses, addressesFormat, &used)
	return used.Addresses, err
}

// addressBook keeps the usedAddresses of a source.
type addressBook struct{ source *Source }

// recordAddresses stores the addresses in source.url. The caller has checked that the URL leads to the source.
func (b addressBook) recordAddresses(ctx context.Context) error {
	url, err := pgconnect.Parse(b.source.cfg.Source.URL.Renewable())
	if err != nil {
		return err
	}
	used, err := readAddresses(ctx, b.source.stores.Control)
	all := follow.Union(used, pgconnect.Addresses(&url.Config))
	if err != nil || len(all) == len(used) {
		return err
	}
	return jsonrecord.Write(ctx, b.source.stores.Control, keyAddresses, usedAddresses{addressesFormat, all})
}

// suspectCopy returns what must happen if a source with a gap may be a copy or a former primary, or "". Such a server
// looks like a restored backup, but another one has the newer rows. Only the hosts of source.url are asked.
func (b addressBook) suspectCopy(ctx context.Context, facts *identity.Facts) (next string, err error) {
	url, err := pgconnect.Parse(b.source.cfg.Source.URL.Renewable())
	if err != nil {
		return "", err
	}
	reached := url.Primaries(ctx)
	if len(reached) > 1 {
		return fmt.Sprintf("%s accept writes: stop the former primary or, to continue with the one on timeline %d, run: %s",
			strings.Join(reached, " and "), facts.Source.Timeline, identity.AcceptCommand), nil
	}
	if len(reached) == 0 {
		reached = pgconnect.Addresses(&url.Config)
	}
	used, err := readAddresses(ctx, b.source.stores.Control)
	unknown := slices.IndexFunc(reached, func(address string) bool { return !slices.Contains(used, address) })
	if err != nil || len(used) == 0 || unknown < 0 {
		return "", err
	}
	return fmt.Sprintf("this deployment has never used %s: for a staging copy, start with an empty state, and its own slot and sinks; "+
		"or, if this server replaces the source, run: %s", reached[unknown], identity.AcceptCommand), nil
}
