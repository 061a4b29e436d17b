package reads

import (
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/views/query"
)

// readView is readViewAfter for a request without a token.
func readView[T any](ctx context.Context, views *Views, name string, read func(*viewReader) (*T, error)) (*T, error) {
	return readViewAfter(ctx, views, name, Freshness{}, 0, read)
}

// regrantsMax is the most times that a read is repeated because the caller's claims have changed during it.
const regrantsMax = 8

// readViewAfter calls read with the caller's reader of a view, and conceals the error from a restricted caller. The
// caller's claims reflect the token, the offset, and everything that read has seen. It calls read again if the grant
// has changed, if the view was replaced while a token was confirmed, or after a temporary failure.
func readViewAfter[T any](ctx context.Context, views *Views, name string, f Freshness, least event.Offset, read func(*viewReader) (*T, error)) (*T, error) {
	began := time.Now()
	return asOneVersion(ctx, views, f.Wait, func(ctx context.Context) (*T, error) {
		if err := views.awaitClaims(ctx, access.FromContext(ctx), f, least); err != nil {
			return nil, err
		}
		return readWithPresentGrant(ctx, views, name, began, read)
	})
}

// readWithPresentGrant is the part of readViewAfter that follows the wait for claims.
func readWithPresentGrant[T any](ctx context.Context, views *Views, name string, began time.Time, read func(*viewReader) (*T, error)) (*T, error) {
	var failed time.Time // when read first returned a problem that may be temporary
	for regrants := 0; regrants <= regrantsMax; {
		r, err := views.open(ctx, name)
		if err != nil {
			return nil, err
		}
		r.began = began
		out, err := read(r)
		if changed, err := r.grantChanged(ctx); err != nil {
			return nil, err
		} else if changed {
			regrants++
			continue
		}
		p, ok := errors.AsType[*route.Problem](err)
		if ok && !p.Replaced && failed.IsZero() {
			failed = time.Now()
		}
		if !ok || views.Own(name) == nil || !p.Replaced && !r.awaitRepeat(ctx, p, failed) {
			return out, r.conceal(err)
		}
	}
	return nil, claimsUnavailable()
}

// open returns the reader of a view for the principal of ctx. Its error is a Problem.
func (s *Views) open(ctx context.Context, name string) (*viewReader, error) {
	p, err := s.caller(ctx)
	switch {
	case err != nil:
		return nil, err
	case p.Restricted():
		return s.openRestricted(ctx, p, name)
	case !p.Has(access.Read.Of(name)):
		return nil, route.NewProblem(route.CodeMissingScope, "the key lacks the scope %q", access.Read.Of(name))
	case ctx.Value(endUserKey{}) != nil && s.cfg.PolicyOf(name).Set() != nil:
		return nil, route.NewProblem(route.CodeClaimsRequired, "view %s has access rules, and the request is for an end user; send that user's claims", name)
	case !s.cfg.Authenticates() && s.cfg.RulesNeedCredential && s.cfg.PolicyOf(name).Set() != nil:
		return nil, route.NewProblem(route.CodeViewWithheld, "view %s has access rules, and the API needs no credential; add the section access, and restart the daemon", name)
	}
	v := s.Get(name)
	if v == nil {
		return nil, s.noView(name, func(other string) bool { return p.Has(access.Read.Of(other)) })
	}
	return &viewReader{view: v, views: s, log: s.log, caller: searchCaller(p)}, nil
}

// searchCaller limits the concurrent searches of a principal to an eighth of its limit of requests, rounded up.
func searchCaller(p *access.Principal) query.Caller {
	return query.Caller{Issuer: p.Issuer, Name: p.Name, Searches: (p.Limits.Concurrent + 7) / 8}
}

// openRestricted is open for a principal with claims. A view without a grant is reported as unknown.
func (s *Views) openRestricted(ctx context.Context, p *access.Principal, name string) (*viewReader, error) {
	v := s.Get(name)
	d, policy, err := s.decide(ctx, p, v)
	if err != nil {
		return nil, err
	}
	grant := d.grant
	switch {
	case grant == nil:
		return nil, route.NewProblem(route.CodeViewNotFound, "there is no view %q", name)
	case v.Frozen() != nil:
		return nil, notForRestricted("read a view as of a moment")
	}
	r := &viewReader{view: v, views: s, grant: grant, grantHash: d.hash, policy: policy, claims: d.claims, basis: d.basis, log: s.log, caller: searchCaller(p)}
	if grant.Missing() != "" {
		s.warn("restricted reads refused until a generation with the field of their rule is live", name, "rule "+grant.Rule()+" compares "+grant.Missing())
		return nil, r.unavailable(reasonMisfit).RetryAfter(5 * time.Second)
	}
	// Earlier states are composed with this definition, so check it here. Reads of a sink check their own generation.
	if err := r.checkDefinition(v.Definition.Declared()); err != nil {
		return nil, err
	}
	return r, nil
}

// refuseRestricted returns a Problem unless ctx has a principal with scopes. It guards the reads that apply no rules.
// what names the read: "read sources", for example.
func (s *Views) refuseRestricted(ctx context.Context, what string) error {
	p, err := s.caller(ctx)
	if err == nil && p.Restricted() {
		return notForRestricted(what)
	}
	return err
}

func notForRestricted(what string) *route.Problem {
	return route.NewProblem(route.CodeForbidden, "a caller with claims cannot %s", what)
}

// caller returns the principal of ctx. A request without one has bypassed the gate, and gets a Problem.
func (s *Views) caller(ctx context.Context) (*access.Principal, error) {
	if p := access.FromContext(ctx); p != nil {
		return p, nil
	}
	s.log.Error("read without a principal refused")
	return nil, route.NewProblem(route.CodeInternalError, "the caller is not known; see the log")
}

// keepPrivate is the middleware of the operations that restricted callers may use. It keeps caches from giving their
// answers to anyone else, or after the permission has ended. The gate adds Vary. It also records
// route.EndUserHeader.
func keepPrivate(ctx huma.Context, next func(huma.Context)) {
	if p := access.FromContext(ctx.Context()); p != nil && p.Restricted() {
		ctx.SetHeader("Cache-Control", "private, no-cache")
	} else if ctx.Header(route.EndUserHeader) != "" {
		ctx = huma.WithValue(ctx, endUserKey{}, true)
	}
	next(ctx)
}

type endUserKey struct{}

// Readable returns a view if the caller may read it. It returns no documents. Its error is a Problem.
func (s *Views) Readable(ctx context.Context, name string) (*View, error) {
	r, err := s.open(ctx, name)
	if err != nil {
		return nil, err
	}
	return r.view, nil
}
