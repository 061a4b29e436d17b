// Package apitest has the parts with which the tests of httpapi and of httpapi/reads build a server: a table with two
// views, real stores, and a source, projectors and sinks that a test controls.
//
// It imports neither package, so that their own tests can import it.
package apitest
