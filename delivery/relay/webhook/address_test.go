package webhook

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

const testSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

func TestAddress(t *testing.T) {
	for _, address := range []relay.Address{
		{URL: "https://partner.example/hooks"},
		{URL: "http://user:p%40ss@partner.example:8080/hooks/T0/B1?tenant=7&to=a@b", Secret: testSecret},
		{URL: "https://[2001:db8::1]", Secret: testSecret + " whsec_c2Vjb25k"},
	} {
		if target, err := Open(t.Context(), address); err != nil {
			t.Errorf("%s: %v", address.URL, err)
		} else if err := target.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestWrongAddress checks that one error names all problems and shows the right form, but no secret.
func TestWrongAddress(t *testing.T) {
	const form = "https://partner.example/hooks"
	for _, test := range []struct {
		address relay.Address
		want    []string
	}{
		{relay.Address{}, []string{"begin with http", "one host"}},
		{relay.Address{URL: "ftp://partner.example", Secret: "hidden", Endpoint: "https://a.example"}, []string{"begin with http", "the secret", "no endpoint"}},
		{relay.Address{URL: "https:///hooks"}, []string{"one host"}},
		{relay.Address{URL: "https://a.example,b.example/hooks"}, []string{"one host"}},
		{relay.Address{URL: "https://partner.example:70000"}, []string{"port"}},
		{relay.Address{URL: "https://user:hid/den@partner.example/hooks"}, []string{"percent-escaped"}},
		{relay.Address{URL: form, Secret: "whsec_hidden!"}, []string{"openssl rand"}},
		{relay.Address{URL: form, SecretHeaders: map[string]string{"a b": "hidden", "Webhook-Id": "hidden", "K": "hid\nden", "k": "hidden", "L": ""}},
			[]string{`"a b" is not a name`, "Webhook-Id is reserved", "K is empty, or has a line break", "k is set twice", "L is empty"}},
		{relay.Address{URL: form, SecretHeaders: map[string]string{"K": strings.Repeat("x", secretHeaderBytes)}}, []string{"at most 16384"}},
		{relay.Address{URL: form, Secret: "whsec_"}, []string{"openssl rand"}},
		{relay.Address{URL: form, Secret: testSecret + " whsk_" + testSecret[6:]}, []string{"openssl rand"}},
	} {
		_, err := Open(t.Context(), test.address)
		if err == nil {
			t.Errorf("%+v is accepted", test.address)
			continue
		}
		if strings.Contains(err.Error(), form) == (test.address.URL == form) {
			t.Errorf("%+v: %v; want the form of a URL only if that is wrong", test.address, err)
		}
		for _, want := range test.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v; want %q in it", test.address, err, want)
			}
		}
		for _, part := range []string{"hid", "den", testSecret[6:]} {
			if strings.Contains(err.Error(), part) {
				t.Errorf("%+v: part of a secret is in the error: %v", test.address, err)
			}
		}
	}
}
