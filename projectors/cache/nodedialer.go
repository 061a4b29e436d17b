package cache

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// nodeDialer returns the dialer for the TLS configuration that the URL asks for. Without one it returns nil, which
// selects the client's dialer for plain TCP.
func (c *Config) nodeDialer(asked *tls.Config) (func(ctx context.Context, network, address string) (net.Conn, error), error) {
	if asked == nil {
		if c.TLS != (TLS{}) {
			return nil, errors.New("redis tls: the url must begin with rediss")
		}
		return nil, nil
	}
	trust, err := outgoing.TLS{CAFile: c.TLS.CAFile, CertFile: c.TLS.CertFile, KeyFile: c.TLS.KeyFile, Insecure: asked.InsecureSkipVerify}.Trust()
	if err != nil {
		return nil, fmt.Errorf("redis tls: %w", err)
	}
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		conf, invalid := trust.Current()
		for _, name := range c.TLS.serverNames(asked.ServerName, address) {
			conf.ServerName = name
			conn, err = redis.NewDialer(&redis.Options{TLSConfig: conf.Clone(), DialTimeout: c.Timeout})(ctx, network, address)
			_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
			if alert, ok := errors.AsType[*net.OpError](err); !untrusted && (!ok || alert.Op != "remote error") {
				break // another name would not help
			}
		}
		return conn, outgoing.Mention(err, invalid)
	}, nil
}

// serverNames returns the names to ask a node for, in order. Its own host name comes first, because a proxy may choose
// the node by it. The URL's first host suits nodes that share a certificate. It precedes an IP address, which TLS does
// not send.
func (t *TLS) serverNames(firstHost, address string) []string {
	own, _, _ := net.SplitHostPort(address) // the dialer reports an invalid address
	switch {
	case t.ServerName != "" || own == firstHost:
		return []string{cmp.Or(t.ServerName, own)}
	case net.ParseIP(own) != nil:
		return []string{firstHost, own}
	}
	return []string{own, firstHost}
}
