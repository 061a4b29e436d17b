package outgoing_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/relay/kafka"
	"github.com/lanternist/lanternist/delivery/relay/nats"
	"github.com/lanternist/lanternist/delivery/relay/rabbitmq"
	"github.com/lanternist/lanternist/delivery/relay/redis"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// opener makes a client without connecting, and returns a function that connects.
type opener func(t *testing.T, address, caFile string) func(context.Context) error

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func elasticsearch(t *testing.T, address, caFile string) func(context.Context) error {
	c, err := search.NewClient(search.Config{URLs: []string{"https://" + address}, CAFile: caFile})
	must(t, err)
	t.Cleanup(func() { c.Close(context.Background()) })
	return c.Ping
}

func redisSink(url string) opener {
	return func(t *testing.T, address, caFile string) func(context.Context) error {
		c, err := cache.NewClient(cache.Config{URL: strings.Replace(url, "HOST", address, 1), TLS: cache.TLS{CAFile: caFile}}, nil)
		must(t, err)
		t.Cleanup(func() { c.Close() })
		return c.Ping
	}
}

func broker(open func(context.Context, relay.Address) (relay.Target, error), url string) opener {
	return func(t *testing.T, address, caFile string) func(context.Context) error {
		to, err := open(t.Context(), relay.Address{URL: strings.Replace(url, "HOST", address, 1) + "ca_file=" + caFile})
		must(t, err)
		t.Cleanup(func() { to.Close() })
		return to.(interface{ Check(context.Context) error }).Check
	}
}

// The server only makes the handshake, so each client fails afterwards.
func TestClientsFollowTheirCAFile(t *testing.T) {
	for name, open := range map[string]opener{
		"elasticsearch":  elasticsearch,
		"redis":          redisSink("rediss://HOST"),
		"redis cluster":  redisSink("rediss+cluster://HOST"),
		"redis sentinel": redisSink("rediss+sentinel://HOST?master_name=main"),
		"redis stream":   broker(redis.Open, "rediss://HOST?stream=orders&"),
		"kafka":          broker(kafka.Open, "kafka://HOST/orders?tls=true&"),
		"rabbitmq":       broker(rabbitmq.Open, "amqps://user:password@HOST?"),
		"nats":           broker(nats.Open, "tls://HOST/orders?"),
	} {
		for _, change := range []string{"renewed", "emptied", "withdrawn"} {
			t.Run(name+"/"+change, func(t *testing.T) {
				listener, err := net.Listen("tcp", "127.0.0.1:0")
				must(t, err)
				defer listener.Close()
				first, second := tlsproxy.NewAuthority(t), tlsproxy.NewAuthority(t)
				connect, signer := open(t, listener.Addr().String(), first.File), first
				if change == "emptied" {
					must(t, os.Truncate(first.File, 0))
				} else {
					must(t, os.Rename(second.File, first.File))
				}
				if change == "renewed" {
					signer = second
				}
				ctx, cancel := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- connect(ctx); listener.Close() }()
				defer func() { cancel(); <-ended }()

				conn, err := listener.Accept()
				must(t, err)
				defer conn.Close()
				listener.Close()
				if name == "nats" {
					io.WriteString(conn, `INFO {"tls_required": true}`+"\r\n")
				}
				if err := tls.Server(conn, signer.Server(tls.NoClientCert)).Handshake(); (err != nil) != (change == "withdrawn") {
					t.Errorf("handshake: %v", err)
				}
			})
		}
	}
}
