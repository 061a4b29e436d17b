package access

import (
	"regexp"
	"strings"
)

// This file compares the origins of web pages with the entries of http.cors.
//
// An entry is an origin, or a pattern such as https://*.app.example. The star stands for exactly one label of the host.

var (
	// The domain has at least two labels, so that no pattern covers a top-level domain. It is no IP address.
	patternForm = regexp.MustCompile(`^[a-z][a-z0-9+.-]*://\*\.(localhost|([a-z0-9_-]+\.)+[a-z][a-z0-9-]*)(:[0-9]+)?$`)
	labelForm   = regexp.MustCompile(`^[a-z0-9_-]+$`)
)

// IsOriginPattern reports whether an entry is a valid pattern. Any other entry with a star matches no origin.
func IsOriginPattern(entry string) bool { return patternForm.MatchString(entry) }

// MatchesOrigin reports whether an entry names an origin, as a browser sends it.
func MatchesOrigin(entry, origin string) bool {
	scheme, domain, hasStar := strings.Cut(entry, "*")
	if !hasStar {
		return entry == origin
	}
	host, sameScheme := strings.CutPrefix(origin, scheme)
	label, sameDomain := strings.CutSuffix(host, domain)
	return sameScheme && sameDomain && labelForm.MatchString(label) && IsOriginPattern(entry)
}
