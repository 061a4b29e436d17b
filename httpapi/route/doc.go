// Package route has what all routes of the API share: the configuration, problems and their codes, the checks of
// parameters, tokens, server-sent events, and the gate that every request passes.
//
// Invariants:
//   - Every route has an entry in routeNeeds. With Config.Access, the Gate checks it before anything is looked up.
//     Mux.CheckScopes fails if the table and the routes differ.
//   - Bodies, headers, times, connections and requests in flight are bounded. Other machines need a bearer token,
//     except for /healthz, /readyz, the files of the console, and tickets.
//   - Errors are problem documents (RFC 9457) with a code from codes.go.
//
// It has no handlers of resources: those are in package reads and package httpapi. Package access finds the principal
// of a credential, and package reads applies the rules of views.
package route
