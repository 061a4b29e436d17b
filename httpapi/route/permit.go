package route

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

// The costs of requests, which count against the rate limit of the principal.
const (
	costRead    = 1
	CostSearch  = 5
	costHistory = 50
)

// permit passes on only the requests whose principal has the scope of their route. It finds the route with the same
// patterns as next does, so HEAD and escaped paths cannot mean another route there. A request without a route never
// reaches next.
func (g *Gate) permit(next http.Handler) http.Handler {
	if g.cfg.Access == nil {
		return next
	}
	mux := http.NewServeMux()
	for text, patterns := range routeNeeds {
		handler := next
		if text == needsTicket {
			handler = g.auditTickets(next)
		} else if text != needsNothing {
			handler = g.require(parseNeed(text), next)
		}
		for _, pattern := range patterns {
			mux.Handle(pattern, handler)
		}
	}
	if g.fromNode != nil {
		mux.Handle(NodesPath, g.require(parseNeed(needsNode), next))
	}
	mux.HandleFunc("/", NotFound(mux))
	return mux
}

// require checks the scope and the limits of a request, and audits it. A request that another node has forwarded is
// only checked: that node has limited and audited it.
func (g *Gate) require(n need, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := access.FromContext(r.Context())
		if p == nil {
			g.refuse(w, r, g.cfg.Unauthenticated(errNoCredential), errNoCredential.Error())
			return
		}
		scopes, refusal := n.check(p, r)
		if refusal != nil {
			g.refuse(w, r, refusal, "missing scope")
			return
		}
		if isLive(r) && HasExpired(p.Expires) { // other routes tolerate a JWT for 30s more
			g.refuse(w, r, g.cfg.Unauthenticated(ErrExpired), ErrExpired.Error())
			return
		}
		if isStream(r) {
			ctx, stop := g.whilePermitted(r, n)
			defer stop()
			r = r.WithContext(ctx)
		}
		if g.isFromNode(r) {
			next.ServeHTTP(w, r)
			return
		}
		release, refusal := g.admit(p, r)
		if refusal != nil {
			WriteProblem(w, refusal)
			return
		}
		defer release()
		g.audit.serve(g.verifying(w, r, p), r, isAudited(scopes), next)
	})
}

// admit applies the limits of a principal. A live query does not count as in flight, because it has its own limit.
func (g *Gate) admit(p *access.Principal, r *http.Request) (release func(), _ *Problem) {
	if r.Pattern == liveDocumentRoute || r.Pattern == liveListRoute || r.Pattern == sharedLiveRoute {
		if r.Context().Value(SharedAnswerKey{}) != nil { // its connection has paced it
			return func() {}, nil
		}
		return func() {}, AdmitLive(g.limiter, p, costOf(r))
	}
	release, retryAfter, ok := g.limiter.Admit(p, costOf(r))
	if !ok {
		return nil, OverLimit(retryAfter)
	}
	return release, nil
}

// AdmitLive takes the cost of a live query from the rate of a principal.
func AdmitLive(limiter *access.Limiter, p *access.Principal, cost int) *Problem {
	if retryAfter := limiter.Spend(p, cost); retryAfter > 0 {
		return OverLimit(retryAfter)
	}
	return nil
}

// OverLimit returns the problem for an exceeded limit. It rounds retryAfter up, because an earlier retry would fail.
func OverLimit(retryAfter time.Duration) *Problem {
	return NewProblem(codeRateLimited, "the caller has exceeded its limit of requests").
		RetryAfter((retryAfter + time.Second - 1).Truncate(time.Second))
}

// auditTickets audits the tickets that next refuses.
func (g *Gate) auditTickets(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
		if next.ServeHTTP(answer, r); answer.status == http.StatusUnauthorized && !g.isFromNode(r) {
			g.audit.refused(r, subscriptionRoute, answer.status, "the ticket is not valid")
		}
	})
}

// refuse answers with a problem, and audits the refusal.
func (g *Gate) refuse(w http.ResponseWriter, r *http.Request, p *Problem, reason string) {
	if g.cfg.Access != nil && !g.isFromNode(r) {
		g.audit.refused(r, cmp.Or(r.Pattern, r.Method), p.Status, reason) // a 401 comes before the route
	}
	WriteProblem(w, p)
}

// isFromNode reports whether a node of the cluster has sent a request.
func (g *Gate) isFromNode(r *http.Request) bool {
	return g.fromNode != nil && g.fromNode(r)
}

func isStream(r *http.Request) bool {
	return r.Pattern == eventStreamRoute || r.Pattern == statusStreamRoute
}

// isLive reports whether a request opens a live query with a credential, or asks for a ticket.
func isLive(r *http.Request) bool {
	return r.Pattern == sharedLiveRoute || slices.Contains(liveRoutePatterns, r.Pattern)
}

func costOf(r *http.Request) int {
	switch {
	case r.Pattern == historyRoute, r.Pattern == diffRoute, r.Pattern == documentRoute && len(parameter(r, "as_of")) > 0:
		return costHistory
	case r.Pattern == searchRoute, r.Pattern == liveDocumentRoute, r.Pattern == liveListRoute, isStream(r):
		return CostSearch
	}
	return costRead
}

// SharedAnswerKey is the context key that marks a query of a shared connection. Its value receives the answer.
type SharedAnswerKey struct{}
