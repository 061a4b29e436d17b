package cloudauth

import (
	"context"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
)

const (
	// renewBefore is how long before their expiry credentials are renewed. Those with a short life are renewed after
	// half of it.
	renewBefore = 5 * time.Minute
	// renewInterval is the time between attempts to renew credentials that are still valid.
	renewInterval = 10 * time.Second
)

// renewing renews temporary credentials before they expire, so that no request arrives with expired ones. The SDK's
// ExpiryWindow cannot do that: it renews credentials with a shorter life for each request, and it returns an error
// instead of valid credentials when a renewal fails.
type renewing struct {
	source *aws.CredentialsCache // joins concurrent requests

	mu      sync.Mutex
	current aws.Credentials // without keys before the first request and after DiscardAWSCredentials
	renewAt time.Time
}

// renewed returns a provider that renews the credentials of source early.
func renewed(source aws.CredentialsProvider) aws.CredentialsProvider {
	if cache, ok := source.(*aws.CredentialsCache); ok {
		return &renewing{source: cache}
	}
	return source
}

// Retrieve implements aws.CredentialsProvider. While one caller renews valid credentials, the others use them.
func (r *renewing) Retrieve(ctx context.Context) (aws.Credentials, error) {
	previous, due := r.startRenewal()
	if !due {
		return previous, nil
	}
	next, err := r.source.Retrieve(ctx)
	if err != nil {
		if usable(previous) {
			return previous, nil
		}
		return next, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	life := time.Until(next.Expires)
	r.current, r.renewAt = next, time.Now().Add(max(life-renewBefore, life/2, time.Second))
	return next, nil
}

// startRenewal returns the current credentials, and reports whether the caller must ask the source.
func (r *renewing) startRenewal() (_ aws.Credentials, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if usable(r.current) {
		if !r.current.CanExpire || time.Now().Before(r.renewAt) {
			return r.current, false
		}
		r.renewAt = time.Now().Add(renewInterval)
		r.source.Invalidate()
	}
	return r.current, true
}

// usable reports whether credentials can sign requests. AWS extends those of an EC2 instance while it cannot issue new
// ones.
func usable(c aws.Credentials) bool {
	return c.HasKeys() && (!c.Expired() || c.Source == ec2rolecreds.ProviderName)
}

// DiscardAWSCredentials is called when a service has refused the credentials of LoadAWS as expired. It reports whether they are
// temporary, so that the next request gets new ones.
func DiscardAWSCredentials(credentials aws.CredentialsProvider) bool {
	r, ok := credentials.(*renewing)
	if !ok {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.current.CanExpire && r.current.HasKeys() {
		r.current = aws.Credentials{CanExpire: true}
		r.source.Invalidate()
	}
	return r.current.CanExpire
}
