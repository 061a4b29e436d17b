// Package examples has no code. Its folder has what the manual and the demo show, and tests that run it.
//
//	shop            the database, views and traffic of the demo
//	storefront      the page of the demo, with live queries
//	readyourwrites  a Go program that reads its own writes
//	fulfilment      a saga with its services
//	instantsearch   a search page
//	kubernetes      the Helm chart
//	monitoring      alert rules and a dashboard
//
// The folder may import daemon and the folders below it in ARCHITECTURE.md.
package examples
