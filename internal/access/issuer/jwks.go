package issuer

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

const (
	// maxKeys bounds the entries of a key set.
	maxKeys = 1000
	// maxCandidates bounds the signatures that are computed for one token. Several keys fit if a kid is missing.
	maxCandidates = 10

	minRSABits = 2048
	maxRSABits = 8192
)

// The algorithms of public keys.
const (
	rs256 = "RS256"
	es256 = "ES256"
	edDSA = "EdDSA"
)

// keySet is a parsed JWKS (RFC 7517). It is immutable once a keyCache has stored it.
type keySet struct {
	keys   []key
	number uint64 // counts the successful fetches of its issuer, from 1
}

// key is an entry of a key set.
type key struct {
	id        string // may be empty
	algorithm string
	public    crypto.PublicKey
	unusable  error // if set, only id is valid
}

// jwk has the members of an entry that are read.
type jwk struct {
	Kid, Kty, Alg, Use, Crv string
	KeyOps                  []string `json:"key_ops"`
	N, E, X, Y, D           string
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
		var j jwk
		var k key
		if k.unusable = json.Unmarshal(entry, &j); k.unusable == nil {
			k.algorithm, k.public, k.unusable = j.parse()
		}
		k.id = j.Kid
		set.keys = append(set.keys, k)
	}
	return set, nil
}

// parse derives the algorithm from the key's type, because alg is optional.
func (j *jwk) parse() (algorithm string, public crypto.PublicKey, err error) {
	switch {
	case j.Use != "" && j.Use != "sig", len(j.KeyOps) > 0 && !slices.Contains(j.KeyOps, "verify"):
		err = errors.New("it is not meant for verifying signatures")
	case j.D != "":
		err = errors.New("its private part is published")
	case j.Kty == "RSA":
		algorithm = rs256
		public, err = j.rsa()
	case j.Kty == "EC" && j.Crv == "P-256":
		algorithm = es256
		public, err = j.p256()
	case j.Kty == "OKP" && j.Crv == "Ed25519":
		algorithm = edDSA
		public, err = j.ed25519()
	default:
		err = fmt.Errorf("its type %s is not supported", quote(strings.TrimSpace(j.Kty+" "+j.Crv)))
	}
	if err == nil && j.Alg != "" && j.Alg != algorithm {
		err = fmt.Errorf("its algorithm %s is not supported", quote(j.Alg))
	}
	return algorithm, public, err
}

func (j *jwk) rsa() (crypto.PublicKey, error) {
	n, errN := decodeNumber("n", j.N)
	e, errE := decodeNumber("e", j.E)
	switch err := cmp.Or(errN, errE); {
	case err != nil:
		return nil, err
	case n.BitLen() < minRSABits || n.BitLen() > maxRSABits:
		return nil, fmt.Errorf("it has %d bits, and RSA keys must have %d to %d", n.BitLen(), minRSABits, maxRSABits)
	case e.BitLen() < 2 || e.BitLen() > 31 || e.Bit(0) == 0:
		return nil, errors.New("its e is not a valid exponent")
	}
	return &rsa.PublicKey{N: n, E: int(e.Int64())}, nil
}

// p256 reads the coordinates as numbers, because some issuers add or drop leading zeros.
func (j *jwk) p256() (crypto.PublicKey, error) {
	const size = 32
	x, errX := decodeNumber("x", j.X)
	y, errY := decodeNumber("y", j.Y)
	if err := cmp.Or(errX, errY); err != nil {
		return nil, err
	}
	if max(x.BitLen(), y.BitLen()) > 8*size {
		return nil, errors.New("its x or y is too large for P-256")
	}
	point := slices.Concat([]byte{4}, x.FillBytes(make([]byte, size)), y.FillBytes(make([]byte, size)))
	public, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), point)
	if err != nil {
		return nil, fmt.Errorf("its x and y are not a point of P-256: %w", err)
	}
	return public, nil
}

func (j *jwk) ed25519() (crypto.PublicKey, error) {
	x, err := decodeBytes("x", j.X)
	if err == nil && len(x) != ed25519.PublicKeySize {
		err = fmt.Errorf("its x has %d bytes instead of %d", len(x), ed25519.PublicKeySize)
	}
	return ed25519.PublicKey(x), err
}

var toBase64URL = strings.NewReplacer("+", "-", "/", "_")

// decodeBytes also accepts padding and the standard alphabet of base64.
func decodeBytes(name, text string) ([]byte, error) {
	b, err := base64.RawURLEncoding.DecodeString(toBase64URL.Replace(strings.TrimRight(text, "=")))
	if err != nil || len(b) == 0 {
		return nil, fmt.Errorf("its %s is missing or not base64", name)
	}
	return b, nil
}

func decodeNumber(name, text string) (*big.Int, error) {
	b, err := decodeBytes(name, text)
	return new(big.Int).SetBytes(b), err
}

// candidates returns the keys that can have signed a token. A missing kid, on either side, matches any.
func (s *keySet) candidates(t *token) (keys []key) {
	for _, k := range s.keys {
		if k.unusable == nil && k.algorithm == t.method.Alg() && (k.id == t.keyID || k.id == "" || t.keyID == "") {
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
			return invalid("its algorithm is %s, but the key %s is for %s", t.method.Alg(), quote(k.id), k.algorithm)
		}
	}
	if t.keyID == "" {
		return invalid("it has no kid, and the issuer has no key for %s", t.method.Alg())
	}
	return invalid("the issuer has no key %s; its usable keys are %s", quote(t.keyID), quoteAll(s.usableIDs()))
}

func (s *keySet) usableIDs() (ids []string) {
	for _, k := range s.keys {
		if k.unusable == nil {
			ids = append(ids, k.id)
		}
	}
	return ids
}
