package issuer

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

const (
	// MaxTokenBytes is the size of the largest token that is accepted.
	MaxTokenBytes = 16 << 10
	// maxSubjectBytes is the limit of OpenID Connect. It bounds the memory of rate limits, which are kept by subject.
	maxSubjectBytes = 255
	// tolerance is how far the issuer's clock may differ from ours.
	tolerance = 30 * time.Second
	// maxSeconds is the end of the year 9999. A later exp is in milliseconds, and would never pass.
	maxSeconds = 253402300799
)

// parser accepts padding because some issuers write it. The signature covers the text as it was sent.
var parser = jwt.NewParser(jwt.WithJSONNumber(), jwt.WithPaddingAllowed())

func init() {
	jwt.RegisterSigningMethod(ed25519Name, func() jwt.SigningMethod { return jwt.SigningMethodEdDSA })
}

// token is a parsed JWT. Nothing in it can be trusted before its signature is verified.
type token struct {
	method    jwt.SigningMethod
	keyID     string // may be empty
	payload   jwt.MapClaims
	signed    string
	signature []byte
}

func parseToken(text string) (*token, error) {
	if err := checkForm(text); err != nil {
		return nil, err
	}
	t := &token{payload: jwt.MapClaims{}, signed: text[:strings.LastIndexByte(text, '.')]}
	parsed, _, err := parser.ParseUnverified(text, t.payload)
	switch {
	case errors.Is(err, jwt.ErrTokenUnverifiable):
		alg, _ := parsed.Header["alg"].(string)
		return nil, invalid("its algorithm %s is unknown; use one such as RS256, ES256, EdDSA or HS256", quote(alg))
	case err != nil:
		return nil, invalid("it is not a JWT: %s", quote(err.Error()))
	}
	if _, ok := parsed.Header["crit"]; ok {
		return nil, invalid("its header has crit, and no extension is supported")
	}
	var ok bool
	if t.keyID, ok = parsed.Header["kid"].(string); !ok && parsed.Header["kid"] != nil {
		return nil, invalid("its kid is not a string")
	}
	t.method, t.signature = parsed.Method, parsed.Signature
	return t, nil
}

// checkForm refuses what is commonly sent in place of a signed JWT.
func checkForm(text string) error {
	switch dots := strings.Count(text, "."); {
	case len(text) > MaxTokenBytes:
		return invalid("it has %d bytes, and the limit is %d", len(text), MaxTokenBytes)
	case strings.ContainsAny(text, " \t\r\n\""):
		return invalid("it contains white space or quotes; pass only the token, without the word Bearer")
	case dots == 4:
		return invalid("it is encrypted (JWE); ask the provider for a signed token, usually by naming an audience")
	case dots != 2:
		return invalid("it is not a JWT, which has three parts with dots between them")
	}
	return nil
}

// signedBy reports whether the signature is valid for a secret or a public key.
func (t *token) signedBy(key any) bool { return t.method.Verify(t.signed, t.signature, key) == nil }

// text returns a claim that must be a string and not empty.
func (t *token) text(name string) (string, error) {
	value, ok := t.payload[name].(string)
	switch {
	case !ok && t.payload[name] != nil:
		return "", invalid("its %s is not a string", name)
	case value == "":
		return "", invalid("it has no %s", name)
	}
	return value, nil
}

func (t *token) subject() (string, error) {
	subject, err := t.text("sub")
	if len(subject) > maxSubjectBytes {
		return "", invalid("its sub has %d bytes, and the limit is %d", len(subject), maxSubjectBytes)
	}
	return subject, err
}

func (t *token) checkAudience(wanted string) error {
	audiences, err := t.payload.GetAudience()
	switch {
	case err != nil:
		return invalid("its aud is not a string or a list of strings")
	case len(audiences) == 0:
		return invalid("it has no aud, and the configured audience is %s", quote(wanted))
	case !slices.Contains(audiences, wanted):
		return invalid("its aud is %s, and the configured audience is %s", quoteAll(audiences), quote(wanted))
	}
	return nil
}

// validity is the time during which a token is accepted, before tolerance.
type validity struct {
	notBefore time.Time // zero without nbf
	expires   time.Time
}

func (t *token) validity() (v validity, err error) {
	if v.expires, err = t.time("exp"); err != nil {
		return v, err
	}
	if v.expires.IsZero() {
		return v, invalid("it has no exp")
	}
	v.notBefore, err = t.time("nbf")
	return v, err
}

// time returns the zero time for a claim that is absent or null.
func (t *token) time(name string) (time.Time, error) {
	if t.payload[name] == nil {
		return time.Time{}, nil
	}
	number, ok := t.payload[name].(json.Number)
	if !ok {
		return time.Time{}, invalid("its %s is not a number", name)
	}
	seconds, err := number.Float64()
	if err != nil || seconds < 0 || seconds > maxSeconds {
		return time.Time{}, invalid("its %s is %s; it must be in seconds since 1970, not milliseconds", name, shorten(number.String()))
	}
	return time.UnixMilli(int64(math.Round(seconds * 1000))).UTC(), nil
}

func (v validity) check(now time.Time) error {
	switch {
	case !now.Before(v.expires.Add(tolerance)):
		return refuse(reasonExpired, "its exp is %s, and the time is %s", formatTime(v.expires), formatTime(now))
	case now.Add(tolerance).Before(v.notBefore):
		return refuse(reasonEarly, "its nbf is %s, and the time is %s", formatTime(v.notBefore), formatTime(now))
	}
	return nil
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
