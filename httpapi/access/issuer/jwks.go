package issuer

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

const (
	// maxKeys bounds the entries of a key set.
	maxKeys = 1000
	// maxCandidates bounds the signatures that are computed for one token. Several keys fit if a kid is missing.
	maxCandidates = 10
)

// keySet is a parsed JWKS (RFC 7517). It is immutable once a keyCache has stored it.
type keySet struct {
	keys   []key
	number uint64 // counts the successful fetches of its issuer, from 1
}

// parseKeySet keeps an entry that cannot be used with its reason, so that it does not affect the other keys.
func parseKeySet(body []byte) (*keySet, error) {
	var document struct{ Keys []json.RawMessage }
	if err := json.Unmarshal(body, &document); err != nil || document.Keys == nil {
		if bytes.Contains(body, []byte("BEGIN CERTIFICATE")) {
			return nil, errors.New("the answer has certificates, not a JWKS; use the provider's jwks_uri, or remove jwks to discover it")
		}
		return nil, errors.New(`the answer is not a JWKS, which is a JSON object with the list "keys"`)
	}
	if len(document.Keys) > maxKeys {
		return nil, fmt.Errorf("the key set has %d keys, and the limit is %d", len(document.Keys), maxKeys)
	}
	set := &keySet{}
	for _, entry := range document.Keys {
		set.keys = append(set.keys, readKey(entry))
	}
	return set, nil
}

// candidates returns the keys that can have signed a token. A missing kid, on either side, matches any.
func (s *keySet) candidates(t *token) (keys []key) {
	for _, k := range s.keys {
		if k.unusable == nil && slices.Contains(k.algorithms, t.method.Alg()) && (k.id == t.keyID || k.id == "" || t.keyID == "") {
			keys = append(keys, k)
		}
	}
	return keys
}

// verify returns a refusal unless a key of the set has signed the token.
func (s *keySet) verify(t *token) error {
	keys := s.candidates(t)
	switch {
	case len(keys) == 0:
		return s.explainMissing(t)
	case len(keys) > maxCandidates:
		return invalid("%d keys could have signed it, and at most %d are tried; give tokens and keys a kid", len(keys), maxCandidates)
	case slices.ContainsFunc(keys, func(k key) bool { return t.signedBy(k.public) }):
		return nil
	case t.keyID == "":
		return invalid("it has no kid, and its signature matches no key of the issuer")
	}
	return invalid("its signature does not match the key %s", quote(t.keyID))
}

func (s *keySet) explainMissing(t *token) error {
	for _, k := range s.keys {
		switch {
		case k.id != t.keyID:
		case k.unusable != nil:
			return invalid("the key %s cannot be used: %v", quote(k.id), k.unusable)
		default:
			return invalid("its algorithm is %s, but the key %s is for %s", t.method.Alg(), quote(k.id), strings.Join(k.algorithms, ", "))
		}
	}
	if t.keyID == "" {
		return invalid("it has no kid, and the issuer has no key for %s", t.method.Alg())
	}
	return invalid("the issuer has no key %s; its usable keys are %s", quote(t.keyID), quoteAll(s.usableIDs()))
}

// has reports whether an entry has a kid, even if it cannot be used.
func (s *keySet) has(id string) bool {
	return slices.ContainsFunc(s.keys, func(k key) bool { return k.id == id })
}

func (s *keySet) usableIDs() (ids []string) {
	for _, k := range s.keys {
		if k.unusable == nil {
			ids = append(ids, k.id)
		}
	}
	return ids
}
