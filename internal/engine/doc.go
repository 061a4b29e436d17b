// Package engine runs a deployment. It opens the journal, the mirror, the sinks and the API, keeps them running,
// and stops them in order. Commands that need no daemon open single parts of it.
//
// The tables and views of a deployment are in a state. A changed configuration or table sets the target in it, and
// reconcile runs the steps that reach this target.
package engine
