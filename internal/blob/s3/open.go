package s3

import (
	"context"
	"net/http"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
	"github.com/lanternist/lanternist/internal/cloudauth"
)

// open returns the store of a URL's bucket. It sends no request to the bucket yet.
func open(ctx context.Context, u *url.URL) (blob.Store, error) {
	o, err := parse(u)
	if err != nil {
		return nil, err
	}
	cfg, err := cloudauth.LoadAWS(ctx, cloudauth.AWSOptions{Region: o.region, Profile: o.profile, Role: o.role, Anonymous: o.anonymous})
	if err != nil {
		return nil, err
	}
	if o, err = complete(ctx, o, cfg); err != nil {
		return nil, err
	}
	s := &store{options: o}
	if s.base, err = address(o); err != nil {
		return nil, err
	}
	s.client = rest.Client{HTTP: rest.NewHTTP(), Decode: func(e *rest.Error, header http.Header, body []byte) {
		if decode(e, header, body); e.Code == "ExpiredToken" || e.Code == "TokenRefreshRequired" {
			e.Passing = cloudauth.DiscardAWSCredentials(cfg.Credentials)
		}
	}}
	cloudauth.TrustAWSBundle(cfg, s.client.HTTP.Transport.(*http.Transport))
	if !o.anonymous {
		signing := &signer{credentials: cfg.Credentials, region: o.region, service: "s3"}
		if o.express() {
			signing.express(s)
		}
		s.client.Sign = signing.sign
	}
	return s, nil
}

// complete adds the settings of the environment and the shared files to those of the URL.
func complete(ctx context.Context, o options, cfg aws.Config) (options, error) {
	o.region = cfg.Region
	if o.endpoint == "" {
		var err error
		if o.endpoint, err = cloudauth.AWSEndpoint(ctx, cfg, "S3"); err != nil {
			return o, err
		}
	}
	if o.region == "" {
		if o.endpoint == "" {
			return o, cloudauth.ErrNoRegion
		}
		o.region = "us-east-1" // services without regions expect it
	}
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface {
			GetUseDualStackEndpoint(context.Context) (aws.DualStackEndpointState, bool, error)
		}); ok && !o.dualStack {
			state, _, err := s.GetUseDualStackEndpoint(ctx)
			if err != nil {
				return o, err
			}
			o.dualStack = state == aws.DualStackEndpointStateEnabled
		}
	}
	if !o.fips {
		var err error
		if o.fips, err = cloudauth.AWSUsesFIPS(ctx, cfg); err != nil {
			return o, err
		}
	}
	o.noChecksum = o.noChecksum || cfg.RequestChecksumCalculation == aws.RequestChecksumCalculationWhenRequired
	return o, nil
}
