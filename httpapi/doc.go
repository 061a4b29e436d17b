// Package httpapi is the query API: documents by id, by lookup and by search, events, dead
// letters, status, health and metrics over HTTP, described by OpenAPI at /openapi.json.
//
// Invariants:
//   - An answer to a request with a token (after=) shows everything that committed before the token's position. If the
//     view does not reach the position within the time that the client waits, the answer is 504 and says how far the
//     view has come. It is never an older document.
//   - Every answer from a view names a position that it reflects at least, and how old that is. The position was read
//     before the document. It is a token for the next request.
//   - A token of another epoch (another server, or another timeline of it) is answered with 410, because its position
//     means nothing here.
//   - 404 means that the document does not exist as of the position named. If that is not known, because a sink is
//     unavailable or has lost data, the answer is 503.
//   - A client that continues where it stopped, page by page or with a stream, gets each event once, in commit order.
//   - Bodies, headers, pages, times, waiting requests and requests in flight are bounded. Other machines need a bearer
//     token, except for /healthz and /readyz.
//   - Every route has an entry in routeNeeds. With Config.Access, the gate checks it before anything is looked up.
//
// Errors are problem documents (RFC 9457) with a code from codes.go. The API reads, starts work on the data that
// Lanternist keeps, and appends events to the source if it has an event store.
//
// Documents and their positions come from package projectors and its subpackages cache, search and postgres.
package httpapi
