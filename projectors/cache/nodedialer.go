package cache

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"

	"github.com/redis/go-redis/v9"
)

// nodeDialer returns the dialer for a Redis with several nodes, or nil for the client's own.
//
// The client expects the URL's first host in the certificate of every node. That suits nodes that share a certificate
// and announce IP addresses. This dialer also accepts a certificate for the host that it dials.
func (c *Config) nodeDialer(conf *tls.Config) func(ctx context.Context, network, address string) (net.Conn, error) {
	if conf == nil || c.TLS.ServerName != "" {
		return nil
	}
	unnamed := conf.Clone()
	unnamed.ServerName = ""
	asFirstHost := redis.NewDialer(&redis.Options{TLSConfig: conf, DialTimeout: c.Timeout})
	asOwnHost := redis.NewDialer(&redis.Options{TLSConfig: unnamed, DialTimeout: c.Timeout})
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := asFirstHost(ctx, network, address)
		if _, otherName := errors.AsType[x509.HostnameError](err); otherName {
			return asOwnHost(ctx, network, address)
		}
		return conn, err
	}
}
