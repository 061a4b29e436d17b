package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Locks is what the API needs of locks; see inspect.Locks.
type Locks interface {
	Take(ctx context.Context, subject, owner string, lease time.Duration, reason string) (inspect.Lock, error)
	Release(ctx context.Context, subject, owner string) error
	Get(ctx context.Context, subject string) (inspect.Lock, error)
	List(ctx context.Context, owner, after string, limit int) ([]inspect.Lock, error)
}

// The bounds of a lock's lease.
const (
	lockLeaseMin = time.Second
	lockLeaseMax = 365 * 24 * time.Hour
)

type lockRoutes struct{ locks Locks }

// LockPath names a lock.
type LockPath struct {
	Subject string `path:"subject" maxLength:"512" doc:"What is locked, such as order-42."`
}

type takeLockInput struct {
	LockPath
	Body struct {
		Owner  string `json:"owner" minLength:"1" maxLength:"512"`
		Lease  string `json:"lease,omitempty" default:"1h" maxLength:"32" doc:"How long the lock lasts: 1s to 365d."`
		Reason string `json:"reason,omitempty" maxLength:"1000"`
	}
}

type releaseLockInput struct {
	LockPath
	Owner string `query:"owner" required:"true" minLength:"1" maxLength:"512" doc:"The owner of the lock."`
}

type listLocksInput struct {
	Owner  string `query:"owner" maxLength:"512" doc:"Only the locks of this owner."`
	Cursor string `query:"cursor" maxLength:"512" doc:"The member next of the previous page."`
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"The most locks in a page."`
}

type lockPage struct {
	Locks []inspect.Lock `json:"locks" doc:"Ordered by subject."`
	Next  string         `json:"next,omitempty" doc:"The cursor of the next page."`
}

// lockConflict is a problem with the lock of the other owner.
type lockConflict struct {
	*route.Problem
	inspect.Lock
}

func registerLocks(api huma.API, s *Server, parts *Parts) {
	r, g := &lockRoutes{parts.Locks}, &sqlRoutes{api: api, tag: "locks", log: s.log, timeout: s.cfg.ReadTimeout}
	if parts.Locks == nil {
		g.disabled = "locks need a connection to the source: set events.store.url"
	}
	const path = "/v1/locks/{subject}"
	sqlRoute(g, g.operation("list-locks", http.MethodGet, "/v1/locks", "List semantic locks"), r.list)
	sqlRoute(g, g.operation("get-lock", http.MethodGet, path, "Read a lock", 404), r.get)
	sqlRoute(g, g.operation("take-lock", http.MethodPut, path, "Take or extend a lock", 409), r.take)
	huma.Register(api, g.operation("release-lock", http.MethodDelete, path, "Release a lock", 409),
		func(ctx context.Context, in *releaseLockInput) (*struct{}, error) {
			return nil, g.do(ctx, func(ctx context.Context) error { return lockProblem(r.locks.Release(ctx, in.Subject, in.Owner)) })
		})
}

func (r *lockRoutes) list(ctx context.Context, in *listLocksInput) (lockPage, error) {
	found, err := r.locks.List(ctx, in.Owner, in.Cursor, in.Limit+1)
	if len(found) > in.Limit {
		return lockPage{Locks: found[:in.Limit], Next: found[in.Limit-1].Subject}, err
	}
	return lockPage{Locks: found}, err
}

func (r *lockRoutes) get(ctx context.Context, in *LockPath) (inspect.Lock, error) {
	l, err := r.locks.Get(ctx, in.Subject)
	return l, lockProblem(err)
}

func (r *lockRoutes) take(ctx context.Context, in *takeLockInput) (inspect.Lock, error) {
	lease, err := yamlfile.ParseDuration(in.Body.Lease)
	if err != nil || lease < lockLeaseMin || lease > lockLeaseMax {
		return inspect.Lock{}, route.NewProblem(route.CodeInvalidRequest, "lease is %q; want a duration from 1s to 365d, such as 10m", in.Body.Lease)
	}
	l, err := r.locks.Take(ctx, in.Subject, in.Body.Owner, lease, in.Body.Reason)
	return l, lockProblem(err)
}

// lockProblem converts the errors of package inspect, and returns others unchanged.
func lockProblem(err error) error {
	if held, ok := errors.AsType[*inspect.HeldError](err); ok {
		wait := min(time.Until(held.ExpiresAt), 10*time.Second) // most locks are released long before they expire
		return &lockConflict{route.NewProblem(route.CodeLockHeld, "%v", held).RetryAfter(wait), held.Lock}
	}
	if errors.Is(err, inspect.ErrFree) {
		return route.NewProblem(route.CodeNotFound, "%v", err)
	}
	return err
}
