package route

import (
	"io"

	"github.com/danielgtaylor/huma/v2"
)

// discardUnusedBody reads the body of a request whose operation takes none. Closing a connection that has unread data
// resets it, and the client loses the rest of the answer. guard bounds the size, and the server the time.
func discardUnusedBody(ctx huma.Context, next func(huma.Context)) {
	if ctx.Operation().RequestBody == nil {
		_, _ = io.Copy(io.Discard, ctx.BodyReader()) // the operation does not depend on the body
	}
	next(ctx)
}

// Limits of appends. Their bodies are larger than those of other requests, so fewer are read at once.
const (
	MaxAppendBytes = 1 << 20
	maxAppends     = 128
)

// maxNodeBodyBytes bounds the body of a request between nodes, which can have the definitions of all views.
const maxNodeBodyBytes = 16 << 20
