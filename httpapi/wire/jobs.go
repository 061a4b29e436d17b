package wire

import (
	"time"

	"github.com/lanternist/lanternist/internal/output"
)

// Job is a long-running piece of work, with its progress.
type Job struct {
	Kind     string    `json:"kind" doc:"What is done: load, build, rebuild, rollback, replay, verify, …"`
	Subject  string    `json:"subject" doc:"What it is done to: a view, a projector, …"`
	State    JobState  `json:"state" enum:"running,done,failed"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished,omitzero"`
	Phase    string    `json:"phase,omitempty" doc:"What a running build, rebuild, rollback or verification does now. Its progress may begin again in each phase."`
	Unit     string    `json:"unit" doc:"What is counted: documents, batches, rows, …"`
	output.Reading
	Error string `json:"error,omitempty"`

	Retrying string `json:"retrying,omitempty" doc:"Of a running apply: the error of a step that is being repeated."`
	Waiting  string `json:"waiting,omitempty" doc:"Of existing rows: a table that cannot be sent yet, and why."`
}

// JobState is the state of a job.
type JobState string

// The states of a job.
const (
	JobRunning JobState = "running"
	JobDone    JobState = "done"
	JobFailed  JobState = "failed"
)
