package rest

import (
	"bufio"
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
func pipeClient(t *testing.T, handle func(r *http.Request, conn net.Conn)) (*Client, Request) {
	c := &Client{HTTP: NewHTTP(), Decode: func(*Error, http.Header, []byte) {}}
	transport := c.HTTP.Transport.(*http.Transport)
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
	return c, Request{Method: http.MethodGet, URL: &url.URL{Scheme: "http", Host: "store.invalid", Path: "/a"}}
}

const answerHeader = "HTTP/1.1 200 OK\r\nETag: \"1\"\r\nContent-Length: 4\r\n\r\n"

func getAll(ctx context.Context, c *Client, r Request) error {
	body, err := c.Get(ctx, r, 0, -1)
	if err != nil {
		return err
	}
	_, err = io.ReadAll(body)
	return errors.Join(err, body.Close())
}

func readAll(ctx context.Context, c *Client, r Request) error {
	_, _, err := c.Read(ctx, r)
	return err
}

func TestSilentServerEndsTheRequest(t *testing.T) {
	for name, test := range map[string]struct {
		sent   int
		answer string
		call   func(context.Context, *Client, Request) error
	}{
		"before the answer":      {0, "", readAll},
		"within an object":       {0, answerHeader + "ab", getAll},
		"within a short answer":  {0, answerHeader + "ab", readAll},
		"within an error":        {0, "HTTP/1.1 503 Busy\r\nContent-Length: 4\r\n\r\nab", readAll},
		"while the body is sent": {1 << 20, "", readAll},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, r := pipeClient(t, func(_ *http.Request, conn net.Conn) { _, _ = io.WriteString(conn, test.answer) })
				r.Body = make([]byte, test.sent)
				ctx, cancel := context.WithTimeout(t.Context(), silenceMax*3/2)
				defer cancel()
				if err := test.call(ctx, c, r); !errors.Is(err, errSilent) || ctx.Err() != nil {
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
		r.Body = make([]byte, 1<<20)
		answer, err := c.Do(t.Context(), r)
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
