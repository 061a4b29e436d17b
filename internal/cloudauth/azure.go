package cloudauth

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
)

// This file keeps the access tokens of an Azure credential. Not every credential does that itself: the one for the
// login of the az command starts a process for each call.

const (
	// azureRenewBefore is how long before its expiry a token is renewed.
	azureRenewBefore = 5 * time.Minute
	// azureRenewInterval is the shortest time between attempts to renew a token that is still usable.
	azureRenewInterval = 30 * time.Second
	// azureExpiryMargin is how long before its expiry a token is no longer used, because a request takes time.
	azureExpiryMargin = 30 * time.Second
	// azureTimeout limits one call of the credential.
	azureTimeout = 30 * time.Second
)

// AzureTokens has the current token for one scope. It is safe for concurrent use.
type AzureTokens struct {
	credential azcore.TokenCredential
	scope      string

	lock    chan struct{} // holds one value while the following fields are used
	token   azcore.AccessToken
	renewAt time.Time

	discarded atomic.Bool
}

// NewAzureTokens returns the tokens of a credential. It requests none yet.
func NewAzureTokens(credential azcore.TokenCredential, scope string) *AzureTokens {
	return &AzureTokens{credential: credential, scope: scope, lock: make(chan struct{}, 1)}
}

// Get returns a valid token. If a renewal fails, it returns the previous token while that is usable, and then the error.
func (t *AzureTokens) Get(ctx context.Context) (string, error) {
	select {
	case t.lock <- struct{}{}:
		defer func() { <-t.lock }()
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	if t.discarded.Swap(false) {
		t.token = azcore.AccessToken{}
	}
	if t.usable() && time.Now().Before(t.renewAt) {
		return t.token.Token, nil
	}
	ctx, cancel := context.WithTimeout(ctx, azureTimeout)
	defer cancel()
	token, err := t.credential.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{t.scope}})
	if err == nil {
		t.token = token
	} else if !t.usable() {
		return "", err
	}
	wait := time.Until(t.token.ExpiresOn) - azureRenewBefore
	if !t.token.RefreshOn.IsZero() {
		wait = min(wait, time.Until(t.token.RefreshOn))
	}
	t.renewAt = time.Now().Add(max(wait, azureRenewInterval))
	return t.token.Token, nil
}

// Discard makes the next call of Get ask the credential. It is for a token that a service has refused as expired.
func (t *AzureTokens) Discard() { t.discarded.Store(true) }

func (t *AzureTokens) usable() bool { return time.Until(t.token.ExpiresOn) > azureExpiryMargin }
