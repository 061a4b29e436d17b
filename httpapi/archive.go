package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/store/journal/archive"
)

// Archiver is what the API needs of an *archive.Archiver.
type Archiver interface {
	// Request asks the archiver to archive everything that is in the journal now. It returns the sequence number of the
	// last batch to be archived.
	Request() uint64
	Status() archive.Status
}

// ArchiveStatus is the state of the journal's archive.
type ArchiveStatus struct {
	State      archive.State `json:"state" enum:"starting,running,failing"`
	FirstBatch uint64        `json:"first_batch" doc:"Sequence of the first batch archived; 0 when there is none."`
	LastBatch  uint64        `json:"last_batch" doc:"Sequence of the last batch archived."`
	Files      int           `json:"files"`
	Bytes      int64         `json:"bytes" doc:"Total size of the files."`
	Missing    int           `json:"missing_files,omitempty" doc:"Files that are missing from the archive."`
	Behind     uint64        `json:"behind_bytes" doc:"Size of the batches that are not archived yet. They stay in the journal."`
	Since      time.Time     `json:"behind_since,omitzero" doc:"When the oldest batch that is not archived yet was appended."`
	Wanted     uint64        `json:"wanted_batch,omitempty" doc:"Sequence of the last batch that was requested to be archived at once."`
	Written    time.Time     `json:"written,omitzero" doc:"When the last file was written."`
	Error      string        `json:"error,omitempty" doc:"The error of the last attempt, if it failed. The archiver tries again."`
	Failures   int           `json:"failures,omitempty" doc:"Failed attempts since the last success."`
}

// ArchiveStatusOf returns an archiver's status in the form that the API shows.
func ArchiveStatusOf(s archive.Status) ArchiveStatus {
	return ArchiveStatus{
		State: s.State, FirstBatch: s.First, LastBatch: s.Last, Files: s.Files, Bytes: s.Bytes, Missing: s.Missing, Behind: s.Behind,
		Since: s.Since.UTC(), Wanted: s.Wanted, Written: s.Written.UTC(), Error: s.Error, Failures: s.Failures,
	}
}

type archiveOutput struct {
	Location string `header:"Location" doc:"Where to read the progress."`
	Body     ArchiveStatus
}

func (s *Server) registerArchive(api huma.API) {
	const path = "/v1/journal/archive"
	start := get("archive-journal", path, "operation", "Archive everything up to the journal's end now", 501)
	start.Method, start.DefaultStatus = http.MethodPost, http.StatusAccepted
	huma.Register(api, start, func(context.Context, *struct{}) (*archiveOutput, error) {
		if s.archiver == nil {
			return nil, errNoArchive()
		}
		wanted := s.archiver.Request()
		out := &archiveOutput{Location: path, Body: ArchiveStatusOf(s.archiver.Status())}
		out.Body.Wanted = wanted // also when it is archived already
		return out, nil
	})
	huma.Register(api, get("get-archive", path, "operation", "Read the state of the journal's archive", 501), func(context.Context, *struct{}) (*archiveOutput, error) {
		if s.archiver == nil {
			return nil, errNoArchive()
		}
		return &archiveOutput{Location: path, Body: ArchiveStatusOf(s.archiver.Status())}, nil
	})
}

func errNoArchive() *Problem {
	return problem(codeNotConfigured, "the daemon was started without an archive")
}
