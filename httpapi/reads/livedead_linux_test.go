package reads

import (
	"crypto/tls"
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
)

func TestLiveClientsThatVanishFreeTheirPlaces(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) {
		c.Listen, c.MaxConnections, c.StreamHeartbeat, c.StreamStall = "127.0.0.1:0", 10, 500*time.Millisecond, 3*time.Second
	})
	cert, key, trusted := certificate(t)
	plain, streams := w.http, w.streams
	defer func() { w.http, w.streams = plain, streams }()
	for _, c := range []struct{ scheme, cert, protocol string }{{"http", "", "HTTP/1.1"}, {"https", cert, "HTTP/1.1"}, {"https", cert, "HTTP/2.0"}} {
		cfg := *w.server.cfg
		cfg.TLSCert, cfg.TLSKey = c.cert, key
		listener, err := cfg.OpenListener(t.Context(), quiet)
		must(t, err)
		server := route.NewHTTPServer(t.Context(), &cfg, &route.Strangers{Idle: livePatience}, quiet)
		server.Handler = w.server.Handler()
		go server.Serve(listener)
		defer server.Close()
		for _, open := range []func() string{
			func() string { return w.follow("member", "/1").want("start []").Proto },
			func() string { return w.share("member", 200, sharedBody("/1")).want(0, "start current").Proto },
		} {
			transport, vanish := livetest.Vanishing(t)
			transport.TLSClientConfig, transport.ForceAttemptHTTP2 = &tls.Config{RootCAs: trusted}, c.protocol == "HTTP/2.0"
			w.http, w.streams = &httptest.Server{URL: c.scheme + "://" + listener.Addr().String()}, transport
			wantSame(t, "the protocol", open(), c.protocol)
			vanish()
		}
	}
	// The clients close their connections after livePatience.
	devstack.Eventually(t, livePatience*2/3, func() error {
		if n := w.server.liveQueries.places.count(); n > 0 {
			return fmt.Errorf("%d places are taken", n)
		}
		return nil
	})
}
