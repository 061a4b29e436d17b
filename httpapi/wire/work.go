package wire

import (
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/views/plan"
)

// ApplyBody is the plan of a change of the files, and its progress.
type ApplyBody struct {
	State    string     `json:"state" enum:"planned,running,done,failed"`
	Started  time.Time  `json:"started,omitzero"`
	Finished time.Time  `json:"finished,omitzero"`
	File     string     `json:"file,omitempty" doc:"The configuration file that the daemon has read, on its machine."`
	Plan     *plan.Plan `json:"plan"`
	Steps    []Step     `json:"steps"`
	Error    string     `json:"error,omitempty"`
	Replaces time.Time  `json:"replaces,omitzero" doc:"The start of the unfinished change that this one has replaced."`
}

// ReplayBody is the progress or the result of a replay.
type ReplayBody struct {
	Projector    string       `json:"projector"`
	State        JobState     `json:"state" enum:"running,done,failed"`
	DryRun       bool         `json:"dry_run"`
	From         event.Offset `json:"from" doc:"Offset of the first event to apply again."`
	To           event.Offset `json:"to" doc:"Offset of the last event to apply again; 0 while it is not known."`
	Started      time.Time    `json:"started"`
	Finished     time.Time    `json:"finished,omitzero"`
	Batches      int64        `json:"batches" doc:"Batches of the journal that were read."`
	BatchesTotal int64        `json:"batches_total"`
	Events       int64        `json:"events" doc:"Events that were read."`
	Touching     int64        `json:"touching" doc:"Events that affect a document."`
	Documents    int64        `json:"documents" doc:"Documents that were written, or in a dry run are affected."`
	Deleted      int64        `json:"deleted" doc:"Documents that do not exist by the view's definition, and were deleted if the sink had them."`
	Parked       int64        `json:"parked" doc:"Documents that were refused: dead letters."`
	Reconciled   bool         `json:"reconciled" doc:"The events included a TRUNCATE. So all documents were composed, and the rest of the range was not read."`
	Error        string       `json:"error,omitempty"`
}

// LettersWork is the progress or the result of a redrive or a discard.
type LettersWork struct {
	State      string           `json:"state" enum:"planned,running,done,failed"`
	Kind       string           `json:"kind" enum:"redrive,discard"`
	Letters    int              `json:"letters" doc:"How many dead letters were selected."`
	Done       int              `json:"done" doc:"How many were removed, because the sink accepted the document or the letter was discarded."`
	Left       int              `json:"left" doc:"How many were refused again or are damaged, in a redrive."`
	Started    time.Time        `json:"started,omitzero"`
	Finished   time.Time        `json:"finished,omitzero"`
	Projectors []ProjectorsWork `json:"projectors" doc:"In the order in which they are processed."`
	Error      string           `json:"error,omitempty"`
}

// ProjectorsWork is the part of LettersWork that concerns the letters of one projector.
type ProjectorsWork struct {
	Projector string   `json:"projector"`
	Letters   int      `json:"letters"`
	Done      int      `json:"done"`
	Left      int      `json:"left"`
	Action    string   `json:"action" doc:"What is done, or would be done, with each letter."`
	Refusal   string   `json:"refusal,omitempty" doc:"Why the letters are not tried, and what can be done."`
	Offsets   []string `json:"offsets" doc:"Offsets of the first letters, in the order in which they are tried."`
	IDs       []string `json:"ids" doc:"Ids of the same letters."`
}

// VerifyBody is the progress or the result of a verification.
type VerifyBody struct {
	View     string          `json:"view"`
	State    JobState        `json:"state" enum:"running,done,failed"`
	Started  time.Time       `json:"started"`
	Finished time.Time       `json:"finished,omitzero"`
	Progress verify.Progress `json:"progress"`
	Result   *verify.Result  `json:"result,omitempty"`
	Error    string          `json:"error,omitempty"`
}
