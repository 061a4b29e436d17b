package kafka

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
		{"kafka://kafka:9092/orders", "", address{brokers: []string{"kafka:9092"}, topic: "orders", compression: "snappy"}},
		{"kafka://a,b:9093,[::1]:9094", "", address{brokers: []string{"a:9092", "b:9093", "[::1]:9094"}, compression: "snappy"}},
		{
			"kafka://svc%40shop:p%2Fq%3A%25@a:1/t?tls=true&sasl=SCRAM-SHA-512&compression=zstd&ca_file=/etc/ca.pem", "",
			address{brokers: []string{"a:1"}, topic: "t", user: "svc@shop", password: "p/q:%", sasl: "scram-sha-512", tls: true, caFile: "/etc/ca.pem", compression: "zstd"},
		},
		{"kafka://kafka.servicebus.svc/t", "", address{brokers: []string{"kafka.servicebus.svc:9092"}, topic: "t", compression: "snappy"}},
		{"kafka://a.servicebus.windows.net.example/t", "", address{brokers: []string{"a.servicebus.windows.net.example:9092"}, topic: "t", compression: "snappy"}},
		{"kafka://svc@a:1/t", "p/q:%@", address{brokers: []string{"a:1"}, topic: "t", user: "svc", password: "p/q:%@", compression: "snappy"}},
		{
			"kafka://b-1.shop.kafka.eu-central-1.amazonaws.com:9098/t?tls=true&sasl=aws-msk-iam", "",
			address{brokers: []string{"b-1.shop.kafka.eu-central-1.amazonaws.com:9098"}, topic: "t", sasl: "aws-msk-iam", tls: true, compression: "snappy"},
		},
		{
			"kafka://shop.servicebus.windows.net/orders", "Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKey=a+b/c=",
			address{
				brokers: []string{"shop.servicebus.windows.net:9093"}, topic: "orders", user: "$ConnectionString",
				password: "Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKey=a+b/c=", tls: true, compression: "none", eventHubs: "shop.servicebus.windows.net",
			},
		},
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
		{"http://kafka:9092/orders", []string{"does not begin with kafka://"}},
		{"kafka:///orders", []string{"broker 1 has no host name"}},
		{"kafka://user:hunter2/orders", []string{"port of broker 1"}}, // @host is missing
		{"kafka://user:hunt/er2@kafka:9092/orders", []string{"percent-encoded"}},
		{"kafka://user:h@unt/er2@kafka:9092/orders", []string{"percent-encoded"}},
		{"kafka://user:hunt?er2@kafka:9092/orders", []string{"percent-encoded"}},
		{"kafka://user:hunt#er2@kafka:9092/orders", []string{"percent-encoded"}},
		{"kafka://user:hunt%er2@kafka:9092/orders", []string{"%25"}},
		{"kafka://user@a:0,b:x/or ders?sasl=md5&tls=maybe&compression=rar&acks=1&ca_file=x", []string{
			"port of broker 1", "port of broker 2", `"or ders" cannot be`, "sasl must be one of plain, scram-sha-256", "tls must be", "compression must be",
			`unknown option "acks"`, "ca_file, cert_file and key_file need tls=true", "a user, but no password",
		}},
		{"kafka://a/t?sasl=plain", []string{"sasl=plain needs a user and a password"}},
		{"kafka://:hunter2@a/t", []string{"a password, but no user"}},
		{"kafka://user:hunter2@a/t?sasl=aws-msk-iam", []string{"needs no user and no password"}},
		{"kafka://a/t?sasl=aws-msk-iam", []string{"needs tls=true"}},
		{"kafka://shop.servicebus.windows.net/t?sasl=scram-sha-512", []string{"accepts only a connection string"}},
		{"kafka://a/t?tls=true&tls=false", []string{"tls is there twice"}},
		{"kafka://a/t?x;y", []string{"not a list of name=value"}},
		{"kafka://a/..", []string{`".." cannot be`}},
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
	_, err := Open(t.Context(), relay.Address{URL: "kafka://user:hunter2@a/t", Secret: "hunter3", Endpoint: "b"})
	if err == nil || !strings.Contains(err.Error(), "both the URL and the secret") || !strings.Contains(err.Error(), "no separate endpoint") || strings.Contains(err.Error(), "hunt") {
		t.Errorf("a second password and an endpoint: %v", err)
	}
}

func TestOptionsWithoutEffect(t *testing.T) {
	const hub = "shop.servicebus.windows.net/orders"
	for url, want := range map[string]string{
		hub: "", hub + "?tls=true": "", "user:key@" + hub: "", hub + "?tls=false": "tls=false has no effect", "user@" + hub: "the user", hub + "?sasl=plain": "sasl",
	} {
		a, err := parse(relay.Address{URL: "kafka://" + url})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(a.warnings, "; "); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: warnings %q, want %q", url, got, want)
		}
	}
}
