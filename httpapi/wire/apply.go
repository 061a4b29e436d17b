package wire

import (
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/plan"
)

// Step is one part of a change, with its progress.
type Step struct {
	Action  plan.Action `json:"action" enum:"add,rebuild,remove,change"`
	Kind    string      `json:"kind" enum:"table,column,index,projector,object"`
	Subject string      `json:"subject" doc:"The table, projector or object, such as relay.hook."`
	State   StepState   `json:"state" enum:"waiting,running,done,failed"`
	Done    int64       `json:"done" doc:"Rows or documents that are done."`
	Total   int64       `json:"total" doc:"About how many rows or documents there are; 0 while it is not known."`
	Error   string      `json:"error,omitempty" doc:"Why it failed, or what is left to be done."`

	Retrying    string                   `json:"retrying,omitempty" doc:"The error after which the step is being repeated."`
	Refused     *projectors.MissingError `json:"refused,omitempty" doc:"Set if the step failed because readers would lose documents."`
	DeadLetters int64                    `json:"dead_letters,omitempty" doc:"How many dead letters the projector has at the end of the change."`
	Reason      string                   `json:"reason,omitempty" doc:"The reason of the first of them."`
}

// StepState is the state of a step.
type StepState string

// The states of a step.
const (
	StepWaiting StepState = "waiting"
	StepRunning StepState = "running"
	StepDone    StepState = "done"
	StepFailed  StepState = "failed"
)
