package reads

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

// lenientServer is a server whose write deadlines end a write only while enforce is set. With it, a test can use a
// short Config.StreamStall, and still read the beginning of a stream on a busy machine.
type lenientServer struct {
	*httptest.Server
	enforce atomic.Bool
}

func newLenientServer(t *testing.T, handler http.Handler) *lenientServer {
	s := &lenientServer{Server: httptest.NewUnstartedServer(handler)}
	s.Listener = lenientListener{s.Listener, &s.enforce}
	s.Start()
	t.Cleanup(s.Close)
	return s
}

type lenientListener struct {
	net.Listener
	enforce *atomic.Bool
}

func (l lenientListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return lenientConn{conn, l.enforce}, nil
}

type lenientConn struct {
	net.Conn
	enforce *atomic.Bool
}

// Write extends an expired deadline, unless enforce is set. It sets no deadline if the server has set none.
func (c lenientConn) Write(p []byte) (written int, _ error) {
	for {
		n, err := c.Conn.Write(p[written:])
		if written += n; !errors.Is(err, os.ErrDeadlineExceeded) || c.enforce.Load() {
			return written, err
		}
		if err := c.SetWriteDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
			return written, err
		}
	}
}
