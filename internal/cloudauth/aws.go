// Package cloudauth finds and renews the credentials of AWS, Azure and Google Cloud.
package cloudauth

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// This file reads the configuration of AWS where all its tools do: the environment, the shared files with their
// profiles, a web identity, or the role of the container or the machine.

// ErrNoRegion means that neither the options nor the configuration name a region.
var ErrNoRegion = errors.New("no region: add ?region=… to the URL, or set AWS_REGION")

// requestTimeout limits each request for credentials. The SDK makes all callers wait for the one that is under way.
const requestTimeout = 30 * time.Second

// AWSOptions take precedence over the configuration.
type AWSOptions struct {
	Region    string
	Profile   string // of the shared files
	Role      string // the ARN of a role to assume
	Anonymous bool   // requests are not signed
	// Credentials sign requests, or assume the role. Default: those of the configuration.
	Credentials aws.CredentialsProvider
}

// LoadAWS reads the configuration. Credentials are requested when the first request is signed, and temporary ones are
// renewed before they expire.
func LoadAWS(ctx context.Context, o AWSOptions) (aws.Config, error) {
	// Credentials are requested rarely, and nothing could close the idle connections of this client.
	client := awshttp.NewBuildableClient().WithTimeout(requestTimeout).
		WithTransportOptions(func(t *http.Transport) { t.DisableKeepAlives = true })
	if o.Anonymous {
		o.Credentials = aws.AnonymousCredentials{}
	}
	// The SDK ignores options that are empty.
	cfg, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(client), config.WithRegion(o.Region),
		config.WithSharedConfigProfile(o.Profile), config.WithCredentialsProvider(o.Credentials))
	if err != nil {
		return cfg, fmt.Errorf("read the configuration of AWS: %w", err)
	}
	if o.Anonymous && o.Role == "" {
		return cfg, nil
	}
	cfg.Credentials = renewed(cfg.Credentials)
	if o.Role != "" {
		if cfg.Region == "" {
			return cfg, ErrNoRegion
		}
		cfg.Credentials = renewed(aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), o.Role)))
	}
	return cfg, nil
}

// AWSEndpoint returns the address that the configuration has for a service, or "". For "S3", it is in AWS_ENDPOINT_URL_S3,
// AWS_ENDPOINT_URL or the shared files.
func AWSEndpoint(ctx context.Context, cfg aws.Config, service string) (string, error) {
	if ignored, _, err := config.GetIgnoreConfiguredEndpoints(ctx, cfg.ConfigSources); ignored || err != nil {
		return "", err
	}
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface {
			GetServiceBaseEndpoint(context.Context, string) (string, bool, error)
		}); ok {
			if endpoint, found, err := s.GetServiceBaseEndpoint(ctx, service); found || err != nil {
				return endpoint, err
			}
		}
	}
	return aws.ToString(cfg.BaseEndpoint), nil
}

// AWSUsesFIPS reports whether the configuration asks for endpoints with validated cryptography.
func AWSUsesFIPS(ctx context.Context, cfg aws.Config) (bool, error) {
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface {
			GetUseFIPSEndpoint(context.Context) (aws.FIPSEndpointState, bool, error)
		}); ok {
			if state, found, err := s.GetUseFIPSEndpoint(ctx); found || err != nil {
				return state == aws.FIPSEndpointStateEnabled, err
			}
		}
	}
	return false, nil
}

// TrustAWSBundle adds the certificate authorities that AWS_CA_BUNDLE names to a transport.
func TrustAWSBundle(cfg aws.Config, t *http.Transport) {
	if own, ok := cfg.HTTPClient.(interface{ GetTransport() *http.Transport }); ok && own.GetTransport().TLSClientConfig != nil {
		t.TLSClientConfig = own.GetTransport().TLSClientConfig.Clone()
	}
}

// partition is a part of AWS that has its own domains.
type partition struct{ regions, domain string }

// partitions are found by the prefix of a region's name. Regions without such a prefix belong to the last one.
var partitions = []partition{
	{"cn-", "amazonaws.com.cn"},
	{"eusc-", "amazonaws.eu"},
	{"us-iso-", "c2s.ic.gov"},
	{"us-isob-", "sc2s.sgov.gov"},
	{"eu-isoe-", "cloud.adc-e.uk"},
	{"us-isof-", "csp.hci.ic.gov"},
	{"", "amazonaws.com"},
}

// AWSDomain returns the domain of a region's services, such as "amazonaws.com".
func AWSDomain(region string) string {
	return partitions[slices.IndexFunc(partitions, func(p partition) bool { return strings.HasPrefix(region, p.regions) })].domain
}
