package cloudauth

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/lanternist/lanternist/test/awstest"
)

// issuer numbers its credentials.
type issuer struct {
	life  time.Duration
	calls int
	err   error
}

func (i *issuer) Retrieve(context.Context) (aws.Credentials, error) {
	i.calls++
	return aws.Credentials{AccessKeyID: strconv.Itoa(i.calls), SecretAccessKey: "secret", CanExpire: true, Expires: time.Now().Add(i.life)}, i.err
}

func TestCredentialsAreRenewedEarly(t *testing.T) {
	refused := errors.New("refused")
	type step struct {
		after time.Duration
		err   error  // of the issuer
		want  string // "" for an error
		calls int
	}
	for life, steps := range map[time.Duration][]step{
		15 * time.Minute: {
			{0, nil, "1", 1}, {9 * time.Minute, nil, "1", 1}, {2 * time.Minute, nil, "2", 2},
			{11 * time.Minute, refused, "2", 3}, {time.Second, refused, "2", 3}, {time.Minute, refused, "2", 4},
			{3 * time.Minute, refused, "", 5}, {0, nil, "6", 6},
		},
		8 * time.Second: {{0, nil, "1", 1}, {3 * time.Second, nil, "1", 1}, {2 * time.Second, nil, "2", 2}, {time.Minute, nil, "3", 3}},
	} {
		synctest.Test(t, func(t *testing.T) {
			source := &issuer{life: life}
			awstest.Static(t)
			cfg, err := LoadAWS(t.Context(), AWSOptions{Region: "eu-west-1", Credentials: source})
			if err != nil {
				t.Fatal(err)
			}
			for i, s := range steps {
				<-time.After(s.after)
				source.err = s.err
				got, err := cfg.Credentials.Retrieve(t.Context())
				if got.AccessKeyID != s.want || (err != nil) != (s.want == "") || source.calls != s.calls {
					t.Errorf("life %s, step %d: key %q after %d calls, %v; want %q after %d", life, i, got.AccessKeyID, source.calls, err, s.want, s.calls)
				}
			}
		})
	}
}
