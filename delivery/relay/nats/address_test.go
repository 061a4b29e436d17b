package nats

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

func TestAddress(t *testing.T) {
	for url, want := range map[string][2]string{
		"nats://nats.example:4222/orders.placed":            {"nats://nats.example:4222", "orders.placed"},
		"nats://user:p%40ss@a.example:4222,b.example/größe": {"nats://user:p%40ss@a.example:4222,nats://user:p%40ss@b.example", "größe"},
		"tls://token@[2001:db8::1]:4222":                    {"tls://token@[2001:db8::1]:4222", ""},
	} {
		opened, err := Open(t.Context(), relay.Address{URL: url})
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if got := opened.(*target); got.servers != want[0] || got.subject != want[1] {
			t.Errorf("%s is read as %s and %s, want %s", url, got.servers, got.subject, want)
		}
	}
}

// TestWrongAddress checks that one error names all problems and shows the right form, but no password.
func TestWrongAddress(t *testing.T) {
	for _, test := range []struct {
		address relay.Address
		want    []string
	}{
		{relay.Address{}, []string{"begin with nats", "host:port"}},
		{relay.Address{URL: "http://nats.example/orders?stream=a", Secret: "hidden"}, []string{"begin with nats", "options", "a secret"}},
		{relay.Address{URL: "nats://a.example:4222,b.example:x/orders"}, []string{"not a valid URL"}},
		{relay.Address{URL: "nats://a.example:0/orders"}, []string{"host:port"}},
		{relay.Address{URL: "nats://a.example/orders.>"}, []string{"blanks, * or >"}},
		{relay.Address{URL: "nats://a.example/orders..placed"}, []string{"is empty"}},
		{relay.Address{URL: "nats://a.example/$JS.API.INFO"}, []string{"begins with $"}},
		{relay.Address{URL: "nats://a.example/" + strings.Repeat("a", subjectMax+1)}, []string{"2001 bytes"}},
		{relay.Address{URL: "nats://user:hid,den@a.example/orders"}, []string{"percent-escaped"}},
	} {
		_, err := Open(t.Context(), test.address)
		if err == nil {
			t.Errorf("%+v is accepted", test.address)
			continue
		}
		for _, want := range append(test.want, "nats://user:password@nats.example:4222/orders.placed") {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v; want %q in it", test.address, err, want)
			}
		}
		if strings.Contains(err.Error(), "hid") {
			t.Errorf("%+v: part of a secret is in the error: %v", test.address, err)
		}
	}
}

func TestEscape(t *testing.T) {
	for topic, want := range map[string]string{
		"orders.placed": "orders.placed", "orders.Bestellung 2 für Zoë": "orders.Bestellung%202%20für%20Zoë", "a.*.>": "a.%2A.%3E", "a\r\n\t\x00b": "a%0D%0A%09%00b",
	} {
		if got := escape(topic); got != want {
			t.Errorf("%q is escaped as %q, want %q", topic, got, want)
		}
	}
}
