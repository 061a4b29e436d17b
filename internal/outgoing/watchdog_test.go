package outgoing

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"
)

// pipeClient returns a client whose connections are pipes to handle, so that tests run in virtual time.
func pipeClient(t *testing.T, handle func(r *http.Request, conn net.Conn)) (*API, Request) {
	transport := APITransport()
	transport.Proxy = nil
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			if r, err := http.ReadRequest(bufio.NewReader(server)); err == nil {
				handle(r, server)
			}
			<-t.Context().Done()
		}()
		return client, nil
	}
	api := &API{HTTP: WatchedClient(transport), Decode: func(*StatusError, http.Header, []byte) {}}
	return api, Request{Method: http.MethodGet, URL: &url.URL{Scheme: "http", Host: "store.invalid", Path: "/a"}}
}

const answerHeader = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n"

func TestSilentServerEndsTheRequest(t *testing.T) {
	for name, test := range map[string]struct {
		sent   int
		answer string
	}{
		"before the answer":      {0, ""},
		"within the answer":      {0, answerHeader + "ab"},
		"within an error":        {0, "HTTP/1.1 503 Busy\r\nContent-Length: 4\r\n\r\nab"},
		"while the body is sent": {1 << 20, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, r := pipeClient(t, func(_ *http.Request, conn net.Conn) { _, _ = io.WriteString(conn, test.answer) })
				r.Body = make([]byte, test.sent)
				ctx, cancel := context.WithTimeout(t.Context(), silenceMax*3/2)
				defer cancel()
				if _, err := c.Call(ctx, r); !errors.Is(err, ErrSilent) || ctx.Err() != nil {
					t.Errorf("error %v, context %v", err, ctx.Err())
				}
			})
		})
	}
}

func TestSlowTransfersContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, r := pipeClient(t, func(r *http.Request, conn net.Conn) {
			for err := error(nil); err == nil; _, err = io.CopyN(io.Discard, r.Body, 128<<10) {
				<-time.After(silenceMax / 4)
			}
			for _, part := range []string{answerHeader, "a", "b", "c", "d"} {
				<-time.After(silenceMax / 2)
				_, _ = io.WriteString(conn, part)
			}
		})
		answer, err := c.HTTP.Post(r.URL.String(), "", bytes.NewReader(make([]byte, 1<<20)))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if _, err := answer.Body.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * silenceMax) // the caller is slow
		if rest, err := io.ReadAll(answer.Body); err != nil || string(rest) != "bcd" {
			t.Errorf("%q, %v", rest, err)
		}
	})
}
