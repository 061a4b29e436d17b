package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// anyOrigin in Config.CORS lets web pages of all origins read. Only pages of origins that are listed by name may change
// something.
const anyOrigin = "*"

// Headers that browsers let pages of other origins send and read only if the server says so.
var (
	corsRequestHeaders  = []string{"Authorization", "Content-Type", "Accept", "If-None-Match", "Last-Event-ID"}
	corsResponseHeaders = []string{
		"ETag", "Location", "Retry-After", "Lanternist-Position", "Lanternist-Offset", "Lanternist-Staleness-Ms", "Lanternist-As-Of", "Lanternist-Version", "Lanternist-Next",
		"Lanternist-Read-From",
	}
)

// preflightAge is how long browsers may remember the answer to a preflight request. Some of them use a shorter time.
const preflightAge = 2 * time.Hour

// crossOrigin decides what web pages of other origins may do.
type crossOrigin struct {
	origins    []string
	protection *http.CrossOriginProtection // refuses requests that change something, except from the listed origins
}

func newCrossOrigin(origins []string) (*crossOrigin, error) {
	c := &crossOrigin{origins: origins, protection: http.NewCrossOriginProtection()}
	var errs []error
	for _, origin := range origins {
		if origin == anyOrigin {
			continue
		}
		if err := c.protection.AddTrustedOrigin(origin); err != nil {
			errs = append(errs, fmt.Errorf("http.cors: %w", err))
		}
	}
	return c, errors.Join(errs...)
}

// permit adds the headers by which a browser lets the page read the answer, whatever its status, and reports whether
// there are any.
func (c *crossOrigin) permit(w http.ResponseWriter, r *http.Request) bool {
	if len(c.origins) == 0 {
		return false
	}
	w.Header().Add("Vary", "Origin")
	origin := r.Header.Get("Origin")
	switch {
	case origin == "":
		return false
	case slices.Contains(c.origins, origin):
	case slices.Contains(c.origins, anyOrigin):
		origin = anyOrigin
	default:
		return false
	}
	w.Header().Set("Access-Control-Allow-Origin", origin)
	w.Header().Set("Access-Control-Expose-Headers", strings.Join(corsResponseHeaders, ", "))
	return true
}

// isPreflight reports whether a browser asks if a page may send a request. Such a question has no token.
func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
}

// answerPreflight says which requests the page may send. permit must have permitted the origin.
func answerPreflight(w http.ResponseWriter) {
	methods := "GET, HEAD, POST, PUT, DELETE"
	if w.Header().Get("Access-Control-Allow-Origin") == anyOrigin {
		methods = "GET, HEAD"
	}
	w.Header().Set("Access-Control-Allow-Methods", methods)
	w.Header().Set("Access-Control-Allow-Headers", strings.Join(corsRequestHeaders, ", "))
	w.Header().Set("Access-Control-Max-Age", strconv.Itoa(int(preflightAge/time.Second)))
	w.WriteHeader(http.StatusNoContent)
}
