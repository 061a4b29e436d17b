package relay

import (
	"cmp"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// defaultTimeout ends a request, with its answer, unless the relay has a timeout.
const defaultTimeout = time.Minute

// HTTPClient sends the requests of one target. It sends each once, because the relay repeats them.
type HTTPClient struct {
	outgoing.API
	Transport *http.Transport // of API.HTTP
	Parallel  int             // requests at the same time
	sockets   *outgoing.Sockets
}

// NewHTTPClient returns a client with the timeout and the concurrency of an address. parallel is the default of the
// concurrency. The client keeps a connection for each of these requests.
func NewHTTPClient(address Address, parallel int, decode func(*outgoing.StatusError, http.Header, []byte)) *HTTPClient {
	c := &HTTPClient{Transport: outgoing.APITransport(), Parallel: cmp.Or(address.Concurrency, parallel)}
	c.API = outgoing.API{HTTP: outgoing.WatchedClient(c.Transport), Decode: decode}
	c.HTTP.Timeout = cmp.Or(address.Timeout, defaultTimeout)
	c.Transport.MaxIdleConns, c.Transport.MaxIdleConnsPerHost = c.Parallel, c.Parallel
	c.sockets = outgoing.NewSockets(c.Transport.DialContext)
	c.Transport.DialContext = c.sockets.DialContext
	return c
}

// Close closes all connections. It is not enough to close the idle ones: an HTTP/2 connection is busy until the reset of
// a canceled request is written, and a silent server can prevent that.
func (c *HTTPClient) Close() error {
	c.sockets.Close()
	c.Transport.CloseIdleConnections()
	return nil
}
