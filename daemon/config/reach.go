package config

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
)

// prefixPattern matches a path that needs no escapes and has no slash at its end.
var prefixPattern = regexp.MustCompile(`^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+$`)

// validateReach checks by which path and from which web pages the API can be used.
func (p *parser) validateReach(h *HTTP, hasAccess bool) {
	switch {
	case h.Prefix == "":
	case !prefixPattern.MatchString(h.Prefix):
		p.add(p.line("http.prefix"), "http.prefix: %q is not a path such as /lanternist, with a slash at its beginning and none at its end", h.Prefix)
	case strings.HasPrefix(h.Prefix+"/", "/v1/"):
		p.add(p.line("http.prefix"), "http.prefix: the API's own paths begin with /v1; choose another prefix, such as /lanternist")
	}
	for i, text := range h.CORS {
		sent, ok := originOf(text)
		switch {
		case text == "*" && !h.Token.IsZero():
			p.add(p.line("http.cors"), `http.cors[%d]: "*" and http.token exclude each other; list the origins of your applications, such as https://app.example.com`, i)
		case text == "*" && hasAccess:
			p.add(p.line("http.cors"), `http.cors[%d]: "*" and the section access exclude each other; list the origins of your applications, such as https://app.example.com`, i)
		case text == sent && strings.Contains(text, "*") && !access.IsOriginPattern(text):
			p.add(p.line("http.cors"), "http.cors[%d]: %q matches no origin; write * as the whole first label before your domain, as in https://*.app.example.com", i, text)
		case text == "*" || text == sent:
		case ok:
			p.add(p.line("http.cors"), "http.cors[%d]: browsers do not send %q as an origin; write %s", i, text, sent)
		default:
			p.add(p.line("http.cors"), "http.cors[%d]: %q is not an origin; write scheme, host and port as in https://app.example.com or http://localhost:5173", i, text)
		}
	}
}

// originOf returns the origin of a URL as browsers send it: in lower case, and without the port that the scheme
// implies. It reports false when the text has no scheme or host.
func originOf(text string) (string, bool) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || u.Hostname() == "" || slices.ContainsFunc([]byte(u.Host), func(b byte) bool { return b >= 0x80 }) {
		return "", false
	}
	implied := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), implied), true
}
