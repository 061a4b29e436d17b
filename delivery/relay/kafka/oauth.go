package kafka

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	oauthBearer = "oauthbearer"
	// tokenTimeout limits a request for a token.
	tokenTimeout = 15 * time.Second
	hintClient   = "check the client id (the user of the address), its secret, and the options token_url, scope and audience"
)

// oauthOptions are the options of sasl=oauthbearer.
type oauthOptions struct {
	tokenURL, tokenFile string
	scope, audience     string
	extensions          map[string]string
}

var extension = regexp.MustCompile(`^([A-Za-z]+):([!-~]+)$`)

// readExtensions reads name:value,name:value.
func (o *oauthOptions) readExtensions(text string, problems *relay.URLProblems) {
	o.extensions = map[string]string{}
	for pair := range strings.SplitSeq(text, ",") {
		found := extension.FindStringSubmatch(pair)
		if found == nil || found[1] == "auth" {
			problems.Add("extensions must be a list such as logicalCluster:lkc-1,identityPoolId:pool-1")
			return
		}
		o.extensions[found[1]] = found[2]
	}
}

// checkOAuth compares the options with the mechanism, the user and the password.
func (a *address) checkOAuth(problems *relay.URLProblems) {
	o := &a.oauth
	switch {
	case a.sasl != oauthBearer:
		if o.tokenURL+o.tokenFile+o.scope+o.audience != "" || o.extensions != nil {
			problems.Add("token_url, token_file, scope, audience and extensions need sasl=oauthbearer")
		}
	case (o.tokenURL == "") == (o.tokenFile == ""):
		problems.Add("sasl=oauthbearer needs either token_url or token_file")
	case o.tokenFile != "":
		if a.user+a.password+o.scope+o.audience != "" {
			problems.Add("token_file takes no user, password, scope or audience")
		}
	default:
		if u, err := url.Parse(o.tokenURL); err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
			problems.Add("token_url must be a URL such as https://login.example/oauth/token")
		}
		if a.user == "" || a.password == "" {
			problems.Add("token_url needs the client id as the user, and the client secret as the password or the secret")
		}
	}
}

// oauthLogin logs in with the token of a file, or with those of the client credentials grant.
func (a *address) oauthLogin() (sasl.Mechanism, error) {
	token := func(context.Context) (string, error) { return readToken(a.oauth.tokenFile) }
	if a.oauth.tokenURL != "" {
		endpoint, err := a.newTokenEndpoint()
		if err != nil {
			return nil, err
		}
		token = endpoint.token
	}
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		text, err := token(ctx)
		return oauth.Auth{Token: text, Extensions: a.oauth.extensions}, err
	}), nil
}

// readToken reads the file for each login, because another program replaces it before the token expires.
func readToken(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("token_file: %w", err)
	}
	token := strings.TrimSpace(string(text))
	if token == "" {
		return "", fmt.Errorf("token_file: %s is empty", file)
	}
	return token, nil
}

// tokenEndpoint requests tokens, and keeps each for half of its life. The client logs in again when a session ends with
// its token, and needs a new one then.
type tokenEndpoint struct {
	config clientcredentials.Config
	client *http.Client

	mu      sync.Mutex
	current string
	renewAt time.Time
}

// newTokenEndpoint trusts the system's authorities and that of ca_file: the endpoint may be public or private.
func (a *address) newTokenEndpoint() (*tokenEndpoint, error) {
	trust, err := outgoing.TLS{CAFile: a.caFile, SystemToo: true}.Trust()
	if err != nil {
		return nil, err
	}
	options := outgoing.Options{Timeout: tokenTimeout, ConnectTimeout: tokenTimeout, NoKeepAlive: true, NoHTTP2: a.caFile != ""}
	e := &tokenEndpoint{
		config: clientcredentials.Config{ClientID: a.user, ClientSecret: a.password, TokenURL: a.oauth.tokenURL, Scopes: strings.Fields(a.oauth.scope)},
		client: options.ClientOver(options.TransportTrusting(trust)),
	}
	if a.oauth.audience != "" {
		e.config.EndpointParams = url.Values{"audience": {a.oauth.audience}}
	}
	return e, nil
}

func (e *tokenEndpoint) token(ctx context.Context) (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Now().Before(e.renewAt) {
		return e.current, nil
	}
	token, err := e.config.Token(context.WithValue(ctx, oauth2.HTTPClient, e.client))
	if err != nil {
		return "", tokenError(err)
	}
	if e.current = token.AccessToken; !token.Expiry.IsZero() {
		e.renewAt = time.Now().Add(time.Until(token.Expiry) / 2)
	}
	return e.current, nil
}

// tokenError returns the error of a request for a token with its class. It omits the URL and the body of the answer,
// which can contain secrets.
func tokenError(err error) error {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return fmt.Errorf("request a token at token_url: %w", outgoing.WithoutURL(err))
	}
	status := refusal.Response.StatusCode
	err = fmt.Errorf("token_url answers with status %d %q", status, refusal.ErrorCode)
	if status == http.StatusBadRequest || status == http.StatusUnauthorized {
		return sink.Fatalf(hintClient, "%w", err)
	}
	return err
}
