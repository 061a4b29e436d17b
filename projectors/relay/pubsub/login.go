package pubsub

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/oauth2/google"
	"golang.org/x/oauth2/jwt"

	"github.com/lanternist/lanternist/internal/cloud/googleauth"
)

const scope = "https://www.googleapis.com/auth/pubsub"

// login authenticates requests.
type login struct {
	key *jwt.Config // of a service account; nil for the machine's credentials

	mu     sync.Mutex
	signer *googleauth.Signer // nil before the first request, and after discard
}

// newLogin reads the key of a service account. Without a key, the first request finds the machine's
// credentials.
func newLogin(secret string) (*login, error) {
	if secret == "" {
		return &login{}, nil
	}
	key, err := google.JWTConfigFromJSON([]byte(secret), scope)
	if err != nil {
		return nil, errors.New("the secret is not the key of a service account in JSON") // err could contain a part of it
	}
	return &login{key: key}, nil
}

// find returns the signer. Finding the credentials may need requests, so it is not part of Open.
func (l *login) find(ctx context.Context) (*googleauth.Signer, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.signer != nil:
	case l.key != nil:
		l.signer = googleauth.NewSigner(l.key.TokenSource(googleauth.Context(ctx)))
	default:
		found, err := google.FindDefaultCredentials(googleauth.Context(ctx), scope)
		if err != nil {
			return nil, err
		}
		l.signer = googleauth.NewSigner(found.TokenSource)
	}
	return l.signer, nil
}

// discard forgets a signer whose token was refused, unless another request has replaced it already.
func (l *login) discard(refused *googleauth.Signer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.signer == refused {
		l.signer = nil
	}
}
