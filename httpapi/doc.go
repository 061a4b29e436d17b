// Package httpapi is the server of the API, which OpenAPI describes at /openapi.json. It owns the port, connects the
// parts, and has the routes of events and of operators: dead letters, jobs, status, health and metrics.
//
// Invariants:
//   - Every request passes a route.Gate: that of the Server, of the Entrance, or of a node's Port.
//   - The server does not start if a route has no scope.
//   - A client that continues where it stopped, page by page or with a stream, gets each event once, in commit order.
//
// The API reads, starts work on the data that Lanternist keeps, and appends events to the source if it has an event
// store.
//
// The other packages of this folder:
//
//	reads    answers the requests for documents, and waits for tokens
//	route    the configuration, the problems, the parameters, and the gate that every request passes
//	wire     the JSON types that the daemon and the commands share
//	access   callers, keys and scopes; below it, issuer verifies JWTs, and rules applies the rules of views
//	live     keeps the results of live queries up to date
//	typegen  the types of documents, for clients
//	console  the files of the web console
//
// The folder may import eventstore and the folders below it in ARCHITECTURE.md.
package httpapi
