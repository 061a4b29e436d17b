package rabbitmq

import (
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

func TestAddress(t *testing.T) {
	for _, test := range []struct {
		url, secret string
		want        address
	}{
		{"amqp://rabbit?exchange=events", "", address{scheme: "amqp", host: "rabbit:5672", vhost: "/", user: "guest", password: "guest", exchange: "events"}},
		{
			"amqps://svc%40shop:p%2Fq%3A%25@rabbit:1/%2Fshop%2Feu?queue=orders&mandatory=false&ca_file=/etc/ca.pem", "",
			address{scheme: "amqps", host: "rabbit:1", vhost: "/shop/eu", user: "svc@shop", password: "p/q:%", queue: "orders", optional: true, caFile: "/etc/ca.pem"},
		},
		{"amqp://svc@[::1]/", "p/q:%@", address{scheme: "amqp", host: "[::1]:5672", vhost: "/", user: "svc", password: "p/q:%@"}},
		{"amqps://a/shop?cert_file=c&key_file=k", "", address{scheme: "amqps", host: "a:5671", vhost: "shop", certFile: "c", keyFile: "k"}},
	} {
		got, err := parse(relay.Address{URL: test.url, Secret: test.secret})
		if err != nil || !reflect.DeepEqual(*got, test.want) {
			t.Errorf("%s:\ngot  %+v, error %v\nwant %+v", test.url, got, err, test.want)
		}
	}
}

// TestBadAddress checks that an error names every problem and the right form, and no part of a password.
func TestBadAddress(t *testing.T) {
	for _, test := range []struct {
		url  string
		want []string
	}{
		{"rabbit:5672/shop", []string{"does not begin with amqp://"}},
		{"amqp:///shop", []string{"no host name"}},
		{"amqp://user:hunter2/shop", []string{"port is not a number"}}, // @host is missing
		{"amqp://user:hunt/er2@rabbit/shop", []string{"percent-encoded"}},
		{"amqp://user:hunt?er2@rabbit/shop", []string{"percent-encoded"}},
		{"amqp://user:hunt#er2@rabbit/shop", []string{"percent-encoded"}},
		{"amqp://user:hunt%er2@rabbit/shop", []string{"%25"}},
		{"amqp://user@rabbit:0/sh%op?exchange=a&queue=b&mandatory=x&ca_file=x&heartbeat=1", []string{
			"port is not a number", "virtual host has a %", "an exchange and a queue", "mandatory must be", "need amqps://", `unknown option "heartbeat"`, "a user, but no password",
		}},
		{"amqp://:hunter2@rabbit", []string{"a password, but no user"}},
		{"amqp://rabbit?exchange=" + strings.Repeat("x", 256), []string{"more than 255 bytes"}},
		{"amqp://rabbit?queue=a&queue=b", []string{"queue is there twice"}},
		{"amqp://rabbit?x;y", []string{"not a list of name=value"}},
	} {
		_, err := Open(t.Context(), relay.Address{URL: test.url})
		if err == nil {
			t.Errorf("%s is accepted", test.url)
			continue
		}
		for _, want := range append(test.want, form) {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v; want %q in it", test.url, err, want)
			}
		}
		if strings.Contains(err.Error(), "hunt") || strings.Contains(err.Error(), "er2") {
			t.Errorf("%s: the error has a part of the password: %v", test.url, err)
		}
	}
	_, err := Open(t.Context(), relay.Address{URL: "amqp://user:hunter2@a", Secret: "hunter3", Endpoint: "b"})
	if err == nil || !strings.Contains(err.Error(), "both the URL and the secret") || !strings.Contains(err.Error(), "no separate endpoint") || strings.Contains(err.Error(), "hunt") {
		t.Errorf("a second password and an endpoint: %v", err)
	}
}
