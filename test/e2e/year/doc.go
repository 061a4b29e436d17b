// Package year runs a deployment through the events of a year without an operator, and reports what each one cost.
//
// The test sees the daemon only from outside: through its API, its webhooks and its exit. Every expected value comes
// from SQL. It continues after a violation unless the deployment does not heal. README.md lists the rules and
// the variables of `make year`. Without these variables, the test is a short form.
package year
