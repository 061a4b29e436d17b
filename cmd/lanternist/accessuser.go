package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/access"
	"github.com/lanternist/lanternist/internal/access/issuer"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/suggest"
)

// user returns the claims that the flags name. absent has the error of each claim of a JWT whose expression failed.
func (c *accessExplainCmd) user(ctx context.Context, cfg *config.Config) (claims map[string]any, absent map[string]error, err error) {
	switch {
	case c.TokenFile != "":
		return tokenClaims(ctx, cfg, c.TokenFile)
	case c.Key != "":
		claims, err = keyClaims(cfg, c.Key)
	default:
		claims, err = parseClaims(c.Claims)
	}
	return claims, nil, err
}

// parseClaims reads a JSON object into the types of access.Principal.Claims.
func parseClaims(text string) (map[string]any, error) {
	var claims map[string]any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if !json.Valid([]byte(text)) || decoder.Decode(&claims) != nil || claims == nil {
		return nil, badInput(errors.New(`--claims is not a JSON object; write it as in --claims '{"id":"u1"}'`))
	}
	withNumbers(claims)
	return claims, nil
}

// withNumbers replaces each json.Number in a value. Integers of up to 64 bits stay exact.
func withNumbers(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for name := range v {
			v[name] = withNumbers(v[name])
		}
	case []any:
		for i := range v {
			v[i] = withNumbers(v[i])
		}
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(v.String(), 10, 64); err == nil {
			return n
		}
		f, _ := v.Float64() // infinite if it is too large, which is no value for a rule
		return f
	}
	return v
}

func keyClaims(cfg *config.Config, name string) (map[string]any, error) {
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
			return p.Claims, nil
		}
	}
	// The message leaves out the flag's value, which may be the key itself.
	if near, ok := suggest.Nearest(name, names); ok {
		return nil, badInput(fmt.Errorf("--key is not a name in access.keys; did you mean %q?", near))
	}
	return nil, badInput(fmt.Errorf("--key is not a name in access.keys of %s", cfg.File))
}

func tokenClaims(ctx context.Context, cfg *config.Config, file string) (map[string]any, map[string]error, error) {
	token, err := readToken(file)
	if err != nil {
		return nil, nil, badInput(fmt.Errorf("--token-file: %w", err))
	}
	_, settings, limits := cfg.Access.Resolve()
	if len(settings) == 0 {
		return nil, nil, badInput(fmt.Errorf("%s has no access.issuers, so every JWT is refused; add the token's issuer", cfg.File))
	}
	issuers, err := issuer.NewSet(settings, limits, nil, engine.Quiet)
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
	return p.Claims, absent, nil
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
