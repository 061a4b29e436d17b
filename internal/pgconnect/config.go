// Package pgconnect gives a URL of Postgres one meaning, for every connection of the daemon and its commands.
//
// It accepts the parameters of libpq, chooses the writable one of several hosts, limits the time to connect, and reads
// a refused login again from its file. Its errors contain no password. Session settings and the sizes of pools are left
// to the callers.
//
// Dependents and TrimPageHeader have the facts about a server that several folders need.
package pgconnect

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/internal/secret"
)

// Config is a parsed URL. Callers may add their settings before they connect. After that it is safe for concurrent use.
type Config struct {
	*pgx.ConnConfig
	// DefaultTimeout limits the attempt on one host, unless the URL has connect_timeout. Default 10s.
	DefaultTimeout time.Duration

	pool *pgxpool.Config // has ConnConfig
	url  *secret.Value
	only string // see Only
}

// Parse reads a URL or a connection string of keywords. Only user and password follow later texts of the secret.
func Parse(url *secret.Value) (*Config, error) {
	pool, err := parse(url.First())
	if err != nil {
		return nil, err
	}
	c := &Config{ConnConfig: pool.ConnConfig, DefaultTimeout: 10 * time.Second, pool: pool, url: url}
	dialer, invalid := takeDialer(c.RuntimeParams)
	if err := errors.Join(invalid, takeParameters(c.RuntimeParams)); err != nil {
		return nil, err
	}
	c.DialFunc, c.RuntimeParams["client_encoding"] = dialer.DialContext, "UTF8"
	if c.ValidateConnect == nil && len(Addresses(&c.Config)) > 1 { // any of them may be the primary now
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	return c, nil
}

// HostTimeout returns the limit of the attempt on one host.
func (c *Config) HostTimeout() time.Duration { return cmp.Or(c.ConnectTimeout, c.DefaultTimeout) }

// Addresses returns the servers that are tried, in order.
func Addresses(pc *pgconn.Config) []string {
	var all []string
	for _, f := range hostsOf(pc) {
		if at := net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port))); !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	return all
}

// Only returns a configuration for one of the Addresses. It also connects to a standby.
func (c *Config) Only(address string) *Config {
	one := *c
	one.only = address
	return &one
}

// keepOnly removes the other addresses from an attempt.
func keepOnly(c *pgconn.Config, address string) {
	setHosts(c, slices.DeleteFunc(hostsOf(c), func(f *pgconn.FallbackConfig) bool {
		return net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port))) != address
	}))
	c.ValidateConnect = nil
}

// hostsOf returns what an attempt tries, in order. A host may occur twice: with and without TLS.
func hostsOf(c *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

func setHosts(c *pgconn.Config, all []*pgconn.FallbackConfig) {
	c.Host, c.Port, c.TLSConfig, c.Fallbacks = all[0].Host, all[0].Port, all[0].TLSConfig, all[1:]
}

// parse also accepts the parameters of a pool, because one URL may be used for all settings.
func parse(text string) (*pgxpool.Config, error) {
	pool, err := pgxpool.ParseConfig(text)
	if err == nil {
		return pool, nil
	}
	invalid := parseError{cause: err}
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok && secret.CheckURLs(text) == nil {
		bare := *e
		bare.ConnString = ""
		if why, ok := strings.CutPrefix(bare.Error(), "cannot parse ``"); ok && !strings.HasPrefix(why, ": failed to parse") {
			invalid.detail = why
		}
	}
	return nil, invalid
}

// parseError hides the text of pgx, which can quote parts of a password. It has a detail only if the URL's syntax is
// valid, so that a parameter is at fault.
type parseError struct {
	cause  error
	detail string
}

func (e parseError) Error() string {
	return "not a valid URL or connection string of Postgres" + e.detail
}

func (e parseError) Unwrap() error { return e.cause }
