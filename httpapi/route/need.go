package route

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
)

// need is a parsed key of routeNeeds. A caller must have all scopes of one alternative.
type need [][]access.Scope

func parseNeed(text string) need {
	var n need
	for alternative := range strings.SplitSeq(text, " or ") {
		var all []access.Scope
		for scope := range strings.SplitSeq(alternative, " and ") {
			all = append(all, access.Scope(scope))
		}
		n = append(n, all)
	}
	return n
}

// check returns the alternative that permits a request, or else the problem. The request must have its pattern.
func (n need) check(p *access.Principal, r *http.Request) ([]access.Scope, *Problem) {
	var lacking []string
	for _, all := range n {
		if slices.Contains(all, access.Events.Of("{consumer}")) && nameIn(r, "{consumer}") == "" {
			continue // the request reads all events
		}
		if slices.ContainsFunc(all, func(s access.Scope) bool { return !holds(p, s, r) }) {
			lacking = append(lacking, describeScopes(all, r))
			continue
		}
		return all, checkParameters(p, r)
	}
	switch {
	case p.Restricted():
		return nil, forbiddenToUsers()
	case r.Pattern == NodesPath:
		return nil, NewProblem(CodeForbidden, "this route is only for the nodes of the cluster")
	}
	return nil, Forbidden(p, strings.Join(slices.DeleteFunc(lacking, func(text string) bool { return text == needsClaims }), " or "))
}

// holds reports whether a principal has one scope of routeNeeds.
func holds(p *access.Principal, scope access.Scope, r *http.Request) bool {
	kind, name := scope.Split()
	switch {
	case scope == needsCredential:
		return true
	case scope == needsNode:
		return p == tokenPrincipal
	case scope == needsClaims || p.Restricted():
		return scope == needsClaims && p.Restricted()
	case name == "":
		return p.Has(scope)
	case name == "*":
		return p.Has(kind) || slices.ContainsFunc(p.Scopes, func(s access.Scope) bool { own, _ := s.Split(); return own == kind })
	}
	return p.Has(kind.Of(nameIn(r, name)))
}

// nameIn returns the value that a request has for a name in braces.
func nameIn(r *http.Request, braced string) string {
	switch braced {
	case "{consumer}":
		if values := parameter(r, "consumer"); len(values) == 1 {
			return values[0]
		}
		return ""
	case "{category}":
		return CategoryOf(r.PathValue("stream"))
	}
	return r.PathValue(strings.Trim(braced, "{}"))
}

// CategoryOf returns the category of a stream.
func CategoryOf(stream string) string {
	category, _, _ := strings.Cut(stream, "-")
	return category
}

// checkParameters returns the problem of a parameter that needs more than its route, or nil.
func checkParameters(p *access.Principal, r *http.Request) *Problem {
	switch r.Pattern {
	case appendRoute:
		for _, view := range parameter(r, "project") {
			if scope := access.Read.Of(view); !p.Has(scope) {
				return Forbidden(p, string(scope))
			}
		}
	case stepDownRoute: // the adopted settings can have other keys and rules
		for _, text := range parameter(r, "adopt") {
			if adopt, err := strconv.ParseBool(text); (adopt || err != nil) && !p.Has(access.Admin) {
				return Forbidden(p, string(access.Admin))
			}
		}
	}
	return nil
}

// parameter returns the values of a query parameter without surrounding spaces. Like readQuery, and unlike
// url.ParseQuery, it keeps those with a semicolon. A value with a wrong escape is empty.
func parameter(r *http.Request, name string) (values []string) {
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		key, value, _ := strings.Cut(pair, "=")
		if key, err := url.QueryUnescape(key); err == nil && key == name {
			value, _ = url.QueryUnescape(value) // readQuery refuses the request
			values = append(values, strings.TrimSpace(value))
		}
	}
	return values
}

// describeScopes returns the text of an alternative, with the names from the request filled in.
func describeScopes(all []access.Scope, r *http.Request) string {
	texts := make([]string, len(all))
	for i, scope := range all {
		if kind, name := scope.Split(); name == "*" {
			scope = kind.Of("NAME")
		} else if name != "" {
			scope = kind.Of(nameIn(r, name))
		}
		texts[i] = string(scope)
	}
	return strings.Join(texts, " and ")
}

// Forbidden returns the problem of a key that lacks a scope.
func Forbidden(p *access.Principal, needed string) *Problem {
	return NewProblem(CodeMissingScope, "this request needs the scope %.300s; add it to access.keys.%s.scopes", needed, p.Name)
}

func forbiddenToUsers() *Problem {
	return NewProblem(CodeForbidden, "a caller with claims can only read the documents of views")
}

// Allows reports whether the caller has a scope. Without Config.Access, every caller has all.
func (c *Config) Allows(ctx context.Context, scope access.Scope) bool {
	p := access.FromContext(ctx)
	return c.Access == nil || p != nil && !p.Restricted() && p.Has(scope)
}
