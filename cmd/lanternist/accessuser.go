package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/issuer"
	"github.com/lanternist/lanternist/internal/diag"
)

// user returns the principal that the flags name. absent has the error of each claim of a JWT whose expression failed.
func (c *accessExplainCmd) user(ctx context.Context, cfg *config.Config) (p *access.Principal, absent map[string]error, err error) {
	switch {
	case c.TokenFile != "":
		return tokenUser(ctx, cfg, c.TokenFile)
	case c.Key != "":
		p, err = keyUser(cfg, c.Key)
	default:
		p, err = describedUser(cfg, c.Claims, c.Issuer)
	}
	return p, nil, err
}

// credential names the source of the user's own claims.
func (c *accessExplainCmd) credential() string {
	switch {
	case c.TokenFile != "":
		return "the JWT"
	case c.Key != "":
		return "the key"
	}
	return "--claims"
}

// describedUser returns a principal with the claims of a JSON object, and with the claims_from of an issuer unless its name is "".
func describedUser(cfg *config.Config, text, issuerName string) (*access.Principal, error) {
	claims, err := access.ParseClaims([]byte(text))
	if err != nil {
		return nil, badInput(errors.New(`--claims is not a JSON object; write it as in --claims '{"id":"u1"}'`))
	}
	if issuerName == "" {
		return &access.Principal{Claims: claims}, nil
	}
	_, issuers, _ := cfg.Access.Resolve()
	i := slices.IndexFunc(issuers, func(s issuer.Settings) bool { return s.Name == issuerName && s.ClaimsFrom != nil })
	if i < 0 {
		return nil, badInput(fmt.Errorf("--issuer: access.issuers of %s has no issuer %q with claims_from", cfg.File, issuerName))
	}
	from := issuers[i].ClaimsFrom
	for _, name := range from.Claims {
		if _, given := claims[name]; given {
			return nil, badInput(fmt.Errorf("--claims has %q, which is from view %s; remove it, or remove --issuer", name, from.View))
		}
	}
	return &access.Principal{Claims: claims, ClaimsFrom: from}, nil
}

func keyUser(cfg *config.Config, name string) (*access.Principal, error) {
	keys, _, _ := cfg.Access.Resolve()
	var names []string
	for _, key := range keys {
		switch p := key.Principal; {
		case p.Name != name:
			names = append(names, p.Name)
		case !p.Restricted():
			return nil, badInput(fmt.Errorf("key %s has scopes, and rules apply only to keys with claims", name))
		case !p.Expires.IsZero() && !time.Now().Before(p.Expires):
			return nil, fmt.Errorf("key %s is refused: it expired at %s", name, p.Expires.Format(time.RFC3339))
		default:
			return p, nil
		}
	}
	// The message leaves out the flag's value, which may be the key itself.
	if near, ok := diag.Nearest(name, names); ok {
		return nil, badInput(fmt.Errorf("--key is not a name in access.keys; did you mean %q?", near))
	}
	return nil, badInput(fmt.Errorf("--key is not a name in access.keys of %s", cfg.File))
}

func tokenUser(ctx context.Context, cfg *config.Config, file string) (*access.Principal, map[string]error, error) {
	token, err := readToken(file)
	if err != nil {
		return nil, nil, badInput(fmt.Errorf("--token-file: %w", err))
	}
	_, settings, limits := cfg.Access.Resolve()
	if len(settings) == 0 {
		return nil, nil, badInput(fmt.Errorf("%s has no access.issuers, so every JWT is refused; add the token's issuer", cfg.File))
	}
	issuers, err := issuer.NewSet(settings, limits, nil, daemon.Quiet)
	if err != nil {
		return nil, nil, badInput(err)
	}
	p, absent, err := issuers.Explain(ctx, token)
	if _, refused := errors.AsType[*access.Refusal](err); refused {
		return nil, nil, fmt.Errorf("the token is refused: %w", err)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the token cannot be checked: %w", err)
	}
	return p, absent, nil
}

// readToken reads enough of a file that a token which is too large is refused as such.
func readToken(file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", fmt.Errorf("the file cannot be opened: %w", errors.Unwrap(err)) // without its name, which may be the token itself
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 2*issuer.MaxTokenBytes))
	return strings.TrimPrefix(strings.TrimSpace(string(text)), "Bearer "), err
}
