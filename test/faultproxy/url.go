package faultproxy

import (
	"net/url"
	"testing"
)

// ForURL starts a proxy for the host of a URL, and returns it with the URL that leads through it. The proxy is closed
// when the test ends.
func ForURL(tb testing.TB, target string) (*Proxy, string) {
	tb.Helper()
	u, err := url.Parse(target)
	if err != nil {
		tb.Fatal(err)
	}
	p, err := New(u.Host)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := p.Close(); err != nil {
			tb.Error(err)
		}
	})
	u.Host = p.Address()
	return p, u.String()
}
