package issuer

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

const (
	minRSABits = 2048
	maxRSABits = 8192
)

// keyTypes has the supported keys, by their kty and crv.
var keyTypes = map[string]struct {
	algorithms      []string
	coordinateBytes int
}{
	"RSA":         {[]string{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}, 0},
	"EC P-256":    {[]string{"ES256"}, 32},
	"EC P-384":    {[]string{"ES384"}, 48},
	"EC P-521":    {[]string{"ES512"}, 66},
	"OKP Ed25519": {[]string{"EdDSA"}, 0},
}

// ed25519Name is the newer name of the algorithm EdDSA with that curve.
const ed25519Name = "Ed25519"

// isPublicAlgorithm reports whether a supported key can verify the signatures of an algorithm.
func isPublicAlgorithm(name string) bool {
	for _, t := range keyTypes {
		if slices.Contains(t.algorithms, name) {
			return true
		}
	}
	return false
}

// key is an entry of a key set.
type key struct {
	id         string   // may be empty
	algorithms []string // the one that the entry states, or else all of its type
	public     crypto.PublicKey
	unusable   error // if set, only id is valid
}

// jwk has the members of an entry that are read.
type jwk struct {
	Kid, Kty, Alg, Use, Crv string
	KeyOps                  []string `json:"key_ops"`
	N, E, X, Y, D           string
}

func readKey(entry []byte) (k key) {
	var j jwk
	if k.unusable = json.Unmarshal(entry, &j); k.unusable == nil {
		k.algorithms, k.unusable = j.algorithms()
	}
	if k.id = j.Kid; k.unusable == nil {
		k.public, k.unusable = j.publicKey()
	}
	return k
}

func (j *jwk) typeName() string {
	if j.Kty == "RSA" {
		return j.Kty
	}
	return strings.TrimSpace(j.Kty + " " + j.Crv)
}

// algorithms returns the algorithms that the key may verify, or the reason why it may verify none.
func (j *jwk) algorithms() ([]string, error) {
	switch all := keyTypes[j.typeName()].algorithms; {
	case j.Use != "" && j.Use != "sig", len(j.KeyOps) > 0 && !slices.Contains(j.KeyOps, "verify"):
		return nil, errors.New("it is not meant for verifying signatures")
	case j.D != "":
		return nil, errors.New("its private part is published")
	case all == nil:
		return nil, fmt.Errorf("its type %s is not supported", quote(j.typeName()))
	case j.Alg == "", j.Alg == ed25519Name && j.Kty == "OKP":
		return all, nil
	case slices.Contains(all, j.Alg):
		return []string{j.Alg}, nil
	}
	return nil, fmt.Errorf("its algorithm %s is not supported for its type %s", quote(j.Alg), j.typeName())
}

// publicKey lets go-jose read the key, and refuses a weak one. The library gets only the public parameters, because it
// would refuse a key for a flaw in its certificates, which are not used.
func (j *jwk) publicKey() (crypto.PublicKey, error) {
	members := map[string]string{"kty": j.Kty, "crv": j.Crv}
	for name, text := range map[string]string{"n": j.N, "e": j.E, "x": j.X, "y": j.Y} {
		if text != "" {
			members[name] = strictForm(text, keyTypes[j.typeName()].coordinateBytes)
		}
	}
	text, err := json.Marshal(members)
	if err != nil {
		return nil, err
	}
	var parsed jose.JSONWebKey
	if err := parsed.UnmarshalJSON(text); err != nil {
		return nil, err
	}
	switch public, isRSA := parsed.Key.(*rsa.PublicKey); {
	case !isRSA:
	case public.N.BitLen() < minRSABits || public.N.BitLen() > maxRSABits:
		return nil, fmt.Errorf("it has %d bits, and RSA keys must have %d to %d", public.N.BitLen(), minRSABits, maxRSABits)
	case public.E < 3 || public.E>>31 > 0 || public.E%2 == 0:
		return nil, errors.New("its e is not a valid exponent")
	}
	return parsed.Key, nil
}

var toBase64URL = strings.NewReplacer("+", "-", "/", "_", "=", "")

// strictForm returns a parameter as RFC 7518 requires it. Some issuers use padding or the standard alphabet of base64,
// or add or drop the leading zeros of a coordinate. size is 0 for other parameters.
func strictForm(text string, size int) string {
	text = toBase64URL.Replace(text)
	number, err := base64.RawURLEncoding.DecodeString(text)
	if number = bytes.TrimLeft(number, "\x00"); err != nil || len(number) > size {
		return text
	}
	return base64.RawURLEncoding.EncodeToString(slices.Concat(make([]byte, size-len(number)), number))
}
