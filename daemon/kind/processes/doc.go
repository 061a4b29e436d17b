// Package processes deploys processes and the services that they call, and hands them the events of the journal.
//
// It refuses changes that would strand open instances. Package executor stores the decisions and makes the calls.
package processes
