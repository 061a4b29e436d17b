package httpapi

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/journal/archive"
)

// Archiver is what the API needs of an *archive.Archiver.
type Archiver interface {
	// Request asks the archiver to archive everything that is in the journal now. It returns the sequence number of the
	// last batch to be archived.
	Request() uint64
	Status() archive.Status
}

// archiveRoutes archives the journal. archiver may be nil.
type archiveRoutes struct{ archiver Archiver }

func (s archiveRoutes) register(api huma.API) {
	const path = "/v1/journal/archive"
	start := route.Start("archive-journal", path, "operation", "Archive everything up to the journal's end now", 501)
	huma.Register(api, start, func(context.Context, *struct{}) (*jobResponse[wire.ArchiveStatus], error) {
		if s.archiver == nil {
			return nil, errNoArchive()
		}
		wanted := s.archiver.Request()
		out := &jobResponse[wire.ArchiveStatus]{Location: path, Body: wire.ArchiveStatusOf(s.archiver.Status())}
		out.Body.Wanted = wanted // also when it is archived already
		return out, nil
	})
	huma.Register(api, route.Get("get-archive", path, "operation", "Read the state of the journal's archive", 501), func(context.Context, *struct{}) (*jobResponse[wire.ArchiveStatus], error) {
		if s.archiver == nil {
			return nil, errNoArchive()
		}
		return &jobResponse[wire.ArchiveStatus]{Location: path, Body: wire.ArchiveStatusOf(s.archiver.Status())}, nil
	})
}

func errNoArchive() *route.Problem {
	return route.NewProblem(route.CodeNotConfigured, "the daemon was started without an archive")
}
