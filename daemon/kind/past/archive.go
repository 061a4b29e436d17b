package past

import (
	"context"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/store/journal/archive"
)

// ArchiveService returns the service that copies the journal to the archive, if there is one.
func ArchiveService(h *kind.Host) kind.Service {
	a := h.Archiving.Archiver
	if a == nil {
		return kind.Service{}
	}
	return kind.Service{Jobs: []func(context.Context) error{a.Run}, Expose: func(parts *httpapi.Parts) error {
		parts.Archive = a
		return archive.Register(parts.Metrics, a)
	}}
}
