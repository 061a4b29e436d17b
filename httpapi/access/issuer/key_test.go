package issuer

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"testing"

	"github.com/go-jose/go-jose/v4"
)

// Another library signs these tokens than the one that verifies them.
func TestAlgorithms(t *testing.T) {
	payload := must(json.Marshal(object{"iss": testIssuer, "aud": "api", "sub": "u1", "exp": epoch.Unix() + 60}))
	for algorithm, private := range map[jose.SignatureAlgorithm]crypto.Signer{
		jose.RS384: rsaKey, jose.RS512: rsaKey, jose.PS256: rsaKey, jose.PS384: rsaKey, jose.PS512: rsaKey, jose.EdDSA: edKey,
		jose.ES384: must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), jose.ES512: must(ecdsa.GenerateKey(elliptic.P521(), rand.Reader)),
	} {
		signer := must(jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: private}, nil))
		token := must(must(signer.Sign(payload)).CompactSerialize())
		for stated, want := range map[string]string{"": "", string(algorithm): "", "RS256": reasonInvalid, "ES256": reasonInvalid, "HS256": reasonInvalid} {
			t.Run(string(algorithm)+" with "+stated, func(t *testing.T) {
				w := newWorld(t, nil)
				w.serve(keysOf(jose.JSONWebKey{Key: private.Public(), Algorithm: stated}))
				w.answers(token, want)
			})
		}
	}
}

func TestBothNamesOfEd25519(t *testing.T) {
	for _, stated := range []any{nil, "EdDSA", "Ed25519"} {
		w := newWorld(t, nil)
		w.serve(keysOf(jwkOf(edKey, object{"alg": stated})))
		w.accepts(sign(edKey, nil, nil))
		w.accepts(sign(edKey, object{"alg": "Ed25519"}, nil))
	}
}
