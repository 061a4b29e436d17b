package wire

import "time"

// Erasure is the progress of an erasure, and its result.
type Erasure struct {
	Kind         string         `json:"kind"`
	ID           string         `json:"id"`
	DryRun       bool           `json:"dry_run"`
	State        JobState       `json:"state" enum:"running,done,failed"`
	Started      time.Time      `json:"started"`
	Finished     time.Time      `json:"finished,omitzero"`
	Batches      int64          `json:"batches" doc:"Batches of the journal and its archive that were searched."`
	BatchesTotal int64          `json:"batches_total"`
	Keys         int            `json:"keys" doc:"How many keys of the subject were destroyed, now or earlier; in a dry run, how many exist. 0: the journal has no personal data of the subject."`
	Stores       []ErasureStore `json:"stores,omitempty" doc:"What was found in each store, when the erasure is done."`
	Error        string         `json:"error,omitempty"`
}

// ErasureStore is what a store had, or still has, of a subject.
type ErasureStore struct {
	Store  string         `json:"store"`
	Counts []ErasureCount `json:"counts,omitempty" doc:"What was made unreadable, or would be in a dry run."`
	Left   []string       `json:"left,omitempty" doc:"What still has data of the subject, and what to do about it."`
}

// ErasureCount counts things of one kind, such as events.
type ErasureCount struct {
	What  string `json:"what" example:"events"`
	Count int64  `json:"count"`
}
