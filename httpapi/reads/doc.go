// Package reads answers the requests that show documents: by id, by lookup, by search, as of a moment, and as live
// queries. It also has the served views, the rows of folds, and the waits for tokens.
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
//   - Every document for a caller with claims has passed viewReader.admit.
//   - Pages, waiting requests and live queries are bounded.
//
// The gate of package route checks credentials and scopes before a request arrives here. Package httpapi owns the
// port, and starts and stops the Service. Documents and their positions come from package projectors and its
// subpackages cache, search and postgres.
package reads
