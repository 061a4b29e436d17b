package redis

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

func TestAddress(t *testing.T) {
	for url, want := range map[string]options{
		"redis://redis.example:6379/0?stream=orders":                        {stream: "orders", trimmer: &trimmer{}},
		"rediss://user:p%40ss@redis.example/3?stream=a%26b&maxlen=0":        {stream: "a&b"},
		"redis://[2001:db8::1]:6379?maxlen=5000&replicas=2":                 {maxLength: 5000, replicas: 2},
		"redis://:p%40ss@redis.example:6379/0?stream={orders}:Zo%C3%AB%202": {stream: "{orders}:Zoë 2", trimmer: &trimmer{}},
	} {
		opened, err := Open(t.Context(), relay.Address{URL: url})
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		got := opened.(*target).options
		if got.stream != want.stream || got.maxLength != want.maxLength || (got.trimmer == nil) != (want.trimmer == nil) || got.replicas != want.replicas {
			t.Errorf("%s is read as %+v, want %+v", url, got, want)
		}
		if strings.Contains(url, "@") && got.server.Password != "p@ss" || strings.HasPrefix(url, "rediss") != (got.server.TLSConfig != nil) {
			t.Errorf("%s: the server is %+v", url, got.server)
		}
		if err := opened.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestWrongAddress checks that one error names all problems and shows the right form, but no password.
func TestWrongAddress(t *testing.T) {
	for _, test := range []struct {
		address relay.Address
		want    []string
	}{
		{relay.Address{}, []string{"begin with redis"}},
		{relay.Address{URL: "redis:///0?stream=orders&maxlen=many&replicas=-1&trim=1", Secret: "hidden"}, []string{"one host", "maxlen", "replicas", `option "trim"`, "a secret"}},
		{relay.Address{URL: "redis://a.example:70000/first?stream=a&stream=b"}, []string{"port", "database", "twice"}},
		{relay.Address{URL: "redis://a.example,b.example/0"}, []string{"one host"}},
		{relay.Address{URL: "redis://a.example?ca_file=ca.pem"}, []string{"need rediss://"}},
		{relay.Address{URL: "redis://a.example?maxlen=1;replicas=1"}, []string{"separate the options by &"}},
		{relay.Address{URL: "redis+cluster://a.example"}, []string{"begin with redis"}},
		{relay.Address{URL: "redis://user:hid/den@a.example/0"}, []string{"percent-escaped"}},
	} {
		_, err := Open(t.Context(), test.address)
		if err == nil {
			t.Errorf("%+v is accepted", test.address)
			continue
		}
		for _, want := range append(test.want, "redis://user:password@redis.example:6379/0?stream=orders") {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v; want %q in it", test.address, err, want)
			}
		}
		if strings.Contains(err.Error(), "hid") {
			t.Errorf("%+v: part of a secret is in the error: %v", test.address, err)
		}
	}
}
