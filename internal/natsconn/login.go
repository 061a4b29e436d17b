package natsconn

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/nats-io/nats.go"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/secret"
)

// Open is Connect for the URLs of journal.url, which can have the options of Files. After a refused login it takes the
// login from renewable, which may be nil. A connection that was established once keeps trying until it is closed.
func Open(urls string, renewable *secret.Value, name string, log *slog.Logger, options ...nats.Option) (*nats.Conn, error) {
	a, err := parseAddress(urls)
	if err != nil {
		return nil, diag.BadInput(fmt.Errorf("journal.url: %w", err))
	}
	for _, why := range a.ignored {
		log.Warn("option of journal.url ignored", "why", why)
	}
	all, err := a.files.Options()
	if err != nil {
		return nil, diag.BadInput(fmt.Errorf("journal.url: %w", err))
	}
	l := &login{urls: renewable.Or(urls)}
	l.current.Store(&a.login)
	if !a.ownLogins {
		all = append(all, nats.UserInfoHandler(l.user), nats.TokenHandler(l.token))
	}
	all = append(all, nats.IgnoreAuthErrorAbort(), nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
		_, err = l.renewAfter(err)
		log.Warn("nats reported an error", "connection", name, "error", err)
	}))
	all = append(all, options...)
	conn, err := Connect(strings.Join(a.servers, ","), name, log, all...)
	changed, err := l.renewAfter(err)
	if changed {
		conn, err = Connect(strings.Join(a.servers, ","), name, log, all...)
	}
	if err != nil && len(a.ignored) > 0 { // a misspelled option may be the cause
		err = fmt.Errorf("%w; journal.url: %s", err, strings.Join(a.ignored, "; "))
	}
	return conn, err
}

// LoginRefused reports whether a server has refused or revoked a login.
func LoginRefused(err error) bool {
	return errors.Is(err, nats.ErrAuthorization) || errors.Is(err, nats.ErrAuthExpired) ||
		errors.Is(err, nats.ErrAuthRevoked) || errors.Is(err, nats.ErrAccountAuthExpired)
}

// login has the credentials for the next attempt of one connection.
type login struct {
	urls    *secret.Value
	current atomic.Pointer[credentials]
}

func (l *login) user() (name, password string) {
	c := l.current.Load()
	return c.user, c.password
}

func (l *login) token() string { return l.current.Load().token }

// renewAfter reads the URLs again if failure is a refused login. It returns failure, with any error of the reading.
func (l *login) renewAfter(failure error) (changed bool, err error) {
	if !LoginRefused(failure) {
		return false, failure
	}
	if _, err := l.urls.Renew(l.urls.Text()); err != nil {
		return false, fmt.Errorf("%w; %w", failure, err)
	}
	a, err := parseAddress(l.urls.Text())
	if err != nil {
		return false, fmt.Errorf("%w; the new journal.url: %w", failure, err)
	}
	return *l.current.Swap(&a.login) != a.login, failure
}
