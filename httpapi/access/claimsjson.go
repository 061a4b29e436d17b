package access

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
)

// ParseClaims reads a JSON object into the types of Principal.Claims.
func ParseClaims(text []byte) (map[string]any, error) {
	var claims map[string]any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if !json.Valid(text) || decoder.Decode(&claims) != nil || claims == nil {
		return nil, errors.New("the claims are not a JSON object")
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
