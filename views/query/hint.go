package query

import (
	"context"
	"sync/atomic"
)

// Hint receives the remedy for a slow search, also if that fails. It may name hidden fields, so it is only for operators.
type Hint = atomic.Pointer[string]

type hintKey struct{}

// WithHint returns the context of a search whose caller gets a Hint.
func WithHint(ctx context.Context, h *Hint) context.Context {
	return context.WithValue(ctx, hintKey{}, h)
}

// HintOf returns the Hint of a search, or nil.
func HintOf(ctx context.Context) *Hint {
	h, _ := ctx.Value(hintKey{}).(*Hint)
	return h
}
