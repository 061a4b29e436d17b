package engine

import (
	"context"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/journal/archive"
)

// archiveKind is the archiver, which copies the journal to the archive.
func archiveKind() kind { return kind{open: openArchiver} }

func openArchiver(_ context.Context, h *host) (service, error) {
	a := h.Archiving.Archiver
	if a == nil {
		return service{}, nil
	}
	return service{jobs: []func(context.Context) error{a.Run}, expose: func(parts *httpapi.Parts) error {
		parts.Archive = a
		return archive.Register(parts.Metrics, a)
	}}, nil
}
