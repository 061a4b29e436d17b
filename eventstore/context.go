package eventstore

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/event"
)

type contextKey struct{}

// contextQuery omits the context if the role lacks the right for it, which appends do not need otherwise.
const contextQuery = `SELECT lanternist.context($1::text::jsonb) FROM pg_catalog.pg_proc WHERE proname = 'pg_logical_emit_message'
	AND proargtypes[2] = 'pg_catalog.text'::regtype AND pg_catalog.has_function_privilege(oid, 'EXECUTE')`

// WithContext returns a copy of ctx with which appends, also those of commands, give their transaction the context c.
// Events get the ids and the members of metadata that they lack. A repeated append may have another context.
// A role that may not execute pg_logical_emit_message appends without it.
func WithContext(ctx context.Context, c event.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, c)
}

// contextOf returns the argument of contextQuery, or nil if ctx is not from WithContext.
func contextOf(ctx context.Context) ([]byte, error) {
	c, ok := ctx.Value(contextKey{}).(event.Context)
	if !ok {
		return nil, nil
	}
	text, err := c.JSON()
	if err != nil {
		return nil, fmt.Errorf("%w: the metadata of the context: %w", ErrInvalid, err)
	}
	if len(text) > event.MaxContext {
		return nil, fmt.Errorf("%w: the context has %d bytes; want at most %d", ErrInvalid, len(text), event.MaxContext)
	}
	return text, nil
}
