package pubsub

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/oauth2/google"
	"golang.org/x/oauth2/jwt"

	"github.com/lanternist/lanternist/internal/cloudauth"
)

const scope = "https://www.googleapis.com/auth/pubsub"

// login authenticates requests.
type login struct {
	key *jwt.Config // of a service account; nil for the machine's credentials

	mu     sync.Mutex
	signer *cloudauth.GoogleSigner // nil before the first request, and after discard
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
func (l *login) find(ctx context.Context) (*cloudauth.GoogleSigner, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.signer != nil:
	case l.key != nil:
		l.signer = cloudauth.NewGoogleSigner(l.key.TokenSource(cloudauth.GoogleContext(ctx)))
	default:
		found, err := google.FindDefaultCredentials(cloudauth.GoogleContext(ctx), scope)
		if err != nil {
			return nil, err
		}
		l.signer = cloudauth.NewGoogleSigner(found.TokenSource)
	}
	return l.signer, nil
}

// discard forgets a signer whose token was refused, unless another request has replaced it already.
func (l *login) discard(refused *cloudauth.GoogleSigner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.signer == refused {
		l.signer = nil
	}
}
