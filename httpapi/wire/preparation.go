package wire

import "time"

// Preparation is what `apply --prepare` has begun, and the next apply completes.
type Preparation struct {
	Since time.Time      `json:"since"`
	Views []PreparedView `json:"views" doc:"The new and the changed views, ordered by name."`
}

// PreparedView is the state of a definition that readers do not see yet.
type PreparedView struct {
	View  string `json:"view"`
	State string `json:"state" enum:"waiting,building,prepared,failed"`
	Why   string `json:"why,omitempty" doc:"What it waits for, or why it has failed."`
}
