// Package wire has the JSON types that the API shares with the parts of the daemon and with the commands: status, jobs,
// outages, clusters and the like.
//
// Invariants:
//   - The name of a type is the name of its schema in /openapi.json. Clients are generated from these names, so they
//     do not change, and no two types in answers have the same one.
//   - The package does no I/O, and imports nothing else of httpapi.
//
// Package httpapi and package reads serve these types. A body that only its own route uses stays with that route.
package wire
