package route

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

// anyOrigin in Config.CORS lets web pages of all origins read. Only pages of origins that are listed by name or pattern may
// change something.
const anyOrigin = "*"

// Browsers let pages of other origins send and read these headers only if the server allows it.
var (
	corsRequestHeaders  = []string{"Authorization", "Content-Type", "Accept", "If-None-Match", "Last-Event-ID", "Traceparent", "Tracestate"}
	corsResponseHeaders = []string{
		"ETag", "Location", "Retry-After", "Lanternist-Position", "Lanternist-Offset", "Lanternist-Staleness-Ms", "Lanternist-As-Of", "Lanternist-Version", "Lanternist-Next",
		"Lanternist-Read-From", "Lanternist-Outdated",
	}
)

// preflightAge is how long browsers may remember the answer to a preflight request. Some of them use a shorter time.
const preflightAge = 2 * time.Hour

// sameOrigin refuses the requests of other origins that change something.
var sameOrigin = http.NewCrossOriginProtection()

// permitPage adds the CORS headers that let the page read the answer, whatever its status. It reports whether it added
// any. It returns an error if the page may not send the request.
func (c *Config) permitPage(w http.ResponseWriter, r *http.Request) (permitted bool, err error) {
	entries, page := c.CORS, r.Header.Get("Origin")
	if c.Origins != nil {
		entries = c.Origins()
	}
	if len(entries) > 0 {
		w.Header().Add("Vary", "Origin")
	}
	switch {
	case page != "" && slices.ContainsFunc(entries, func(entry string) bool { return access.MatchesOrigin(entry, page) }):
	case page != "" && slices.Contains(entries, anyOrigin) && !c.Authenticates():
		page, err = anyOrigin, sameOrigin.Check(r)
	default:
		return false, sameOrigin.Check(r)
	}
	w.Header().Set("Access-Control-Allow-Origin", page)
	w.Header().Set("Access-Control-Expose-Headers", strings.Join(corsResponseHeaders, ", "))
	return true, err
}

// isPreflight reports whether a request is a CORS preflight request. Such a request has no credential.
func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
}

// answerPreflight sends the methods and headers that the page may use. It allows every requested header, such as
// traceparent. permitPage must have permitted the origin.
func answerPreflight(w http.ResponseWriter, r *http.Request) {
	methods := "GET, HEAD, POST, PUT, DELETE"
	if w.Header().Get("Access-Control-Allow-Origin") == anyOrigin {
		methods = "GET, HEAD"
	}
	w.Header().Set("Access-Control-Allow-Methods", methods)
	w.Header().Set("Access-Control-Allow-Headers", strings.Join(slices.Concat(corsRequestHeaders, r.Header.Values("Access-Control-Request-Headers")), ", "))
	w.Header().Set("Access-Control-Max-Age", strconv.Itoa(int(preflightAge/time.Second)))
	w.WriteHeader(http.StatusNoContent)
}
