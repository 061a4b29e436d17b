package events

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/relay"
)

// openConfiguredTarget is OpenTarget for the settings of a relay. The target reads secrets in files again after a refused login.
func openConfiguredTarget(ctx context.Context, to *config.Relay) (relay.Target, error) {
	kind, _ := to.Target()
	return relay.OpenRenewing(ctx, addressOf(to, config.Secret.Reveal), relay.Renewal{
		Open:      func(ctx context.Context, a relay.Address) (relay.Target, error) { return OpenTarget(ctx, kind, a) },
		Read:      func() (relay.Address, error) { return readAgain(to) },
		Stateless: kind == "webhook" || slices.Contains(clouds, kind),
	})
}

// addressOf returns the settings that concern a relay's target. text returns the text of a secret.
func addressOf(to *config.Relay, text func(config.Secret) string) relay.Address {
	address := relay.Address{
		URL: text(to.Address()), Secret: text(to.Secret), Endpoint: to.Endpoint, Mode: relay.Mode(to.Mode),
		Timeout: to.Timeout.D(), Concurrency: to.Concurrency, Batch: to.Batch, Tombstones: to.Tombstones, SecretHeaders: map[string]string{},
	}
	for name, value := range to.SecretHeaders {
		address.SecretHeaders[name] = text(value)
	}
	return address
}

// readAgain returns the address with the secrets that the files have now. Events still go to the same place.
func readAgain(to *config.Relay) (relay.Address, error) {
	var errs []error
	address := addressOf(to, func(s config.Secret) string {
		value := s.Renewable()
		_, err := value.Renew(value.Text())
		errs = append(errs, err)
		return value.Text()
	})
	kind, loaded := to.Target()
	was, is := splitURL(loaded), splitURL(address.URL)
	switch {
	case slices.Contains(clouds, kind): // their addresses have no login
		address.URL = loaded
	case kind != "webhook":
		address.URL = was.scheme + "://" + is.login + was.hosts + was.rest
	case is.scheme != was.scheme || is.hosts != was.hosts: // the path and the query can have tokens
		errs = append(errs, errors.New("the new URL has another scheme or host, which needs lanternist apply"))
	}
	return address, errors.Join(errs...)
}

// urlParts are the parts of a URL that can have several hosts. login includes its @.
type urlParts struct{ scheme, login, hosts, rest string }

func splitURL(url string) urlParts {
	scheme, text, _ := strings.Cut(url, "://")
	end := strings.IndexAny(text+"/", "/?")
	at := strings.LastIndexByte(text[:end], '@') + 1
	return urlParts{scheme, text[:at], text[at:end], text[end:]}
}
