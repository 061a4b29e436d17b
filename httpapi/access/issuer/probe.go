package issuer

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// Probe fetches the key sets of all issuers at once, and returns a problem for each issuer without a usable key. The
// settings have passed Check.
func Probe(ctx context.Context, settings []Settings) (problems []Problem) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	failures := make([]error, len(settings))
	var fetches sync.WaitGroup
	for i, s := range settings {
		if s.Secret == "" {
			fetches.Go(func() { failures[i] = source{s.Issuer, s.JWKS, s.CAFile}.probe(ctx) })
		}
	}
	fetches.Wait()
	for i, s := range settings {
		setting := "jwks"
		if s.JWKS == "" {
			setting = "issuer"
		}
		if failures[i] != nil {
			problems = append(problems, Problem{s.Name, setting, "its JWTs cannot be verified: " + failures[i].Error()})
		}
	}
	return problems
}

func (s source) probe(ctx context.Context) error {
	switch set, err := s.fetch(ctx, newClient(s.caFile)); {
	case err != nil:
		return err
	case len(set.keys) == 0:
		return errors.New("the key set is empty; if the provider signs with a shared secret, set secret")
	case len(set.usableIDs()) == 0:
		return fmt.Errorf("the key set has no usable key; key %s: %w", quote(set.keys[0].id), set.keys[0].unusable)
	}
	return nil
}
