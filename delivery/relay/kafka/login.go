package kafka

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/twmb/franz-go/pkg/sasl"
	msk "github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/lanternist/lanternist/internal/cloudauth"
)

// logins returns the ways to log in, best first. The client takes the first that the broker offers.
func (a *address) logins(ctx context.Context) ([]sasl.Mechanism, error) {
	switch {
	case a.sasl == "aws-msk-iam":
		cfg, err := cloudauth.LoadAWS(ctx, cloudauth.AWSOptions{})
		if err != nil {
			return nil, err
		}
		return []sasl.Mechanism{msk.ManagedStreamingIAM(signed(cfg.Credentials))}, nil
	case a.sasl == oauthBearer:
		login, err := a.oauthLogin()
		return []sasl.Mechanism{login}, err
	case a.eventHubs != "" && a.password == "":
		login, err := azureLogin(a.eventHubs)
		return []sasl.Mechanism{login}, err
	case a.user == "":
		return nil, nil
	}
	readable := plain.Auth{User: a.user, Pass: a.password}.AsMechanism()
	sha := scram.Auth{User: a.user, Pass: a.password}
	switch {
	case a.sasl == "plain", a.eventHubs != "":
		return []sasl.Mechanism{readable}, nil
	case a.sasl == "scram-sha-256":
		return []sasl.Mechanism{sha.AsSha256Mechanism()}, nil
	case a.sasl == "scram-sha-512":
		return []sasl.Mechanism{sha.AsSha512Mechanism()}, nil
	}
	all := []sasl.Mechanism{sha.AsSha512Mechanism(), sha.AsSha256Mechanism()}
	if a.tls { // otherwise anyone on the way could read the password
		all = append(all, readable)
	}
	return all, nil
}

// expires reports whether the login uses credentials that expire.
func (a *address) expires() bool {
	return a.sasl == "aws-msk-iam" || a.sasl == oauthBearer || a.eventHubs != "" && a.password == ""
}

// signed returns a function that hands the current credentials of AWS to the client, which signs its login with them.
func signed(credentials aws.CredentialsProvider) func(context.Context) (msk.Auth, error) {
	return func(ctx context.Context) (msk.Auth, error) {
		c, err := credentials.Retrieve(ctx)
		if err != nil {
			return msk.Auth{}, fmt.Errorf("find credentials of AWS: %w", err)
		}
		return msk.Auth{AccessKey: c.AccessKeyID, SecretKey: c.SecretAccessKey, SessionToken: c.SessionToken}, nil
	}
}
