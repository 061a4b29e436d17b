// Package process defines long business processes, such as an order that is paid, reserved and shipped, or undone.
//
// A definition is a Go function (FromCode), or a YAML file that package processfile reads. The file has states that
// wait for events and timers, or steps that follow each other. Steps are compiled to states, so there is one state
// machine; a parallel group is one state with several actions. Each instance has a stream in the event store, and its
// events say everything about it (Instance). Decide returns what an input causes: events to append, timers to set and
// calls to make. It is a pure function, so a Trial can run a definition in virtual time. Package executor stores the
// decisions and carries them out.
//
// Invariants:
//   - A decision depends only on the instance and the input. Repeated after a crash, it has the same events with the
//     same IDs.
//   - Each input of a running instance has at least one process event, whose causation_id is the input's ID. That is
//     how a repeated input is recognized.
//   - A decision that cannot be evaluated changes nothing but the status, which becomes stuck.
//   - While a call is open, an instance leaves its state only to undo the steps. An input that would lead on is kept,
//     and handled after the answer.
//   - What undoes a step is evaluated and recorded when the step begins. A step whose outcome is unknown is undone, too.
//
// An event that only a later state reacts to is kept until the instance is there. Other unexpected events are ignored,
// and the history shows both. An expression that only names a value copies it exactly. Others are evaluated by their
// Program.
//
// Programs import this package through eventstore/decider, so it must not depend on YAML, CEL or the daemon's stores.
package process
