package query

import "context"

type lenientKey struct{}

// Leniently returns the context of a read that accepts older documents from a sink that has gone back. A sink refuses any
// other read until it has the lost documents again.
func Leniently(ctx context.Context) context.Context {
	return context.WithValue(ctx, lenientKey{}, true)
}

// IsLenient reports whether a context comes from Leniently.
func IsLenient(ctx context.Context) bool { return ctx.Value(lenientKey{}) != nil }
