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
// Package reads answers the requests for documents. Package route has the configuration, the problems and the gate.
// Package wire has the JSON types that the daemon and the commands share.
package httpapi
