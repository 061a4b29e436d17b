package cloudauth

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
)

// credential numbers its tokens, which last an hour.
type credential struct {
	calls  int
	err    error
	silent bool
}

func (c *credential) GetToken(ctx context.Context, _ policy.TokenRequestOptions) (azcore.AccessToken, error) {
	if c.calls++; c.silent {
		<-ctx.Done()
		return azcore.AccessToken{}, ctx.Err()
	}
	return azcore.AccessToken{Token: strconv.Itoa(c.calls), ExpiresOn: time.Now().Add(time.Hour)}, c.err
}

func TestTokenIsKeptUntilShortlyBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, refused := &credential{}, errors.New("refused")
		tokens := NewAzureTokens(c, "scope")
		for i, step := range []struct {
			after time.Duration
			err   error
			want  string
			calls int
		}{
			{0, nil, "1", 1}, {54 * time.Minute, nil, "1", 1}, {2 * time.Minute, nil, "2", 2}, {56 * time.Minute, refused, "2", 3},
		} {
			<-time.After(step.after)
			c.err = step.err
			var callers sync.WaitGroup
			for range 10 {
				callers.Go(func() {
					if got, err := tokens.Get(t.Context()); err != nil || got != step.want {
						t.Errorf("step %d: token %q, %v; want %q", i, got, err, step.want)
					}
				})
			}
			if callers.Wait(); c.calls != step.calls {
				t.Errorf("step %d: %d calls, want %d", i, c.calls, step.calls)
			}
		}
		<-time.After(4 * time.Minute)
		if got, err := tokens.Get(t.Context()); !errors.Is(err, refused) {
			t.Errorf("after the expiry: token %q, %v", got, err)
		}
	})
}

func TestSilentCredential(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := NewAzureTokens(&credential{silent: true}, "scope").Get(t.Context()); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}
