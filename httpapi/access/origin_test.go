package access

import "testing"

func TestMatches(t *testing.T) {
	for entry, origins := range map[string]map[string]bool{
		"https://app.example": {"https://app.example": true, "https://a.app.example": false},
		"https://*.app.example": {
			"https://acme-1.app.example": true, "https://app.example": false, "https://.app.example": false, "https://myapp.example": false,
			"https://a.b.app.example": false, "http://a.app.example": false, "https://a.app.example:8443": false, "null": false,
			"https://a.app.example.test": false, "https://a/.app.example": false, "https://*.app.example": false, "a.app.example": false,
		},
		"http://*.localhost:5173":  {"http://acme.localhost:5173": true, "http://acme.localhost": false},
		"https://*app.example":     {"https://myapp.example": false},
		"https://pr-*.app.example": {"https://pr-1.app.example": false},
		"https://app.*":            {"https://app.example": false},
		"https://*.example":        {"https://app.example": false},
		"http://*.0.0.1":           {"http://127.0.0.1": false},
		"*":                        {"null": false},
	} {
		for origin, want := range origins {
			if MatchesOrigin(entry, origin) != want {
				t.Errorf("%s matches %s: want %t", entry, origin, want)
			}
		}
	}
}
