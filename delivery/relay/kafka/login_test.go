package kafka

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/aws/aws-sdk-go-v2/credentials"
)

func TestLogins(t *testing.T) {
	for _, test := range []struct {
		address address
		want    string
	}{
		{address{}, ""},
		{address{user: "u", password: "p"}, "SCRAM-SHA-512 SCRAM-SHA-256"}, // not PLAIN, which everyone could read
		{address{user: "u", password: "p", tls: true}, "SCRAM-SHA-512 SCRAM-SHA-256 PLAIN"},
		{address{user: "u", password: "p", sasl: "plain"}, "PLAIN"},
		{address{user: "u", password: "p", sasl: "scram-sha-256"}, "SCRAM-SHA-256"},
		{address{user: connectionString, password: "p", eventHubs: "a.servicebus.windows.net"}, "PLAIN"},
	} {
		logins, err := test.address.logins(t.Context())
		var names []string
		for _, l := range logins {
			names = append(names, l.Name())
		}
		if got := strings.Join(names, " "); err != nil || got != test.want {
			t.Errorf("%+v: %s, error %v, want %s", test.address, got, err, test.want)
		}
	}
}

// credential is what Azure's library finds on a machine.
type credential struct{ err error }

func (c credential) GetToken(_ context.Context, options policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: strings.Join(options.Scopes, " "), ExpiresOn: time.Now().Add(time.Hour)}, c.err
}

func TestAzureToken(t *testing.T) {
	got, err := bearer(credential{}, "shop.servicebus.windows.net")(t.Context())
	if err != nil || got.Token != "https://shop.servicebus.windows.net/.default" {
		t.Errorf("a token for %s, error %v", got.Token, err)
	}
	if _, err := bearer(credential{errors.New("no login")}, "x")(t.Context()); err == nil {
		t.Error("a missing login is no error")
	}
}

func TestAWSCredentials(t *testing.T) {
	got, err := signed(credentials.NewStaticCredentialsProvider("id", "key", "session"))(t.Context())
	if err != nil || got.AccessKey != "id" || got.SecretKey != "key" || got.SessionToken != "session" {
		t.Errorf("error %v, or the credentials are not those of AWS", err)
	}
}
