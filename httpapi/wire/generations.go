package wire

import (
	"time"

	"github.com/lanternist/lanternist/projectors"
)

// RebuildBody is the progress of a rebuild, rollback or retirement.
type RebuildBody struct {
	View     string                 `json:"view"`
	State    JobState               `json:"state" enum:"running,done,failed"`
	Started  time.Time              `json:"started"`
	Finished time.Time              `json:"finished,omitzero"`
	Sinks    map[string]SinkRebuild `json:"sinks"`
}

// SinkRebuild is the part of RebuildBody that concerns one sink.
type SinkRebuild struct {
	State JobState `json:"state" enum:"running,done,failed"`
	Done  int64    `json:"done" doc:"Rows read, and at the end documents composed; for a rollback, batches of the journal read."`
	Total int64    `json:"total" doc:"About how many there are."`
	Step  string   `json:"step,omitempty" doc:"What it is doing, while it runs: creating, filling, saving the checkpoint, opening, catching up, verifying, preparing the promotion, handing over, saving the live checkpoint, promoting, adopting letters, releasing the journal, retiring."`
	Error string   `json:"error,omitempty"`

	Retrying    string                   `json:"retrying,omitempty" doc:"The error after which the step is being repeated."`
	Refused     *projectors.MissingError `json:"refused,omitempty" doc:"Set if it failed because readers would lose documents."`
	DeadLetters int64                    `json:"dead_letters,omitempty" doc:"How many dead letters the projector has at the end."`
}

// GenerationsBody has the generations of a view, by sink.
type GenerationsBody struct {
	View  string                                   `json:"view"`
	Sinks map[string][]projectors.GenerationStatus `json:"sinks" doc:"Ordered by number."`
}
