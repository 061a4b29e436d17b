package wire

import (
	"time"

	"github.com/lanternist/lanternist/store/journal/archive"
)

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
