// Package storefront has the files of the demo's example page: two customers side by side, each with their own live
// orders. The page reads from the daemon with each customer's JWT, and writes through a backend.
//
//	schema.sql          the tables and their first rows
//	lanternist.yaml     the issuer of tokens, and the page's origins
//	views/orders.yaml   the view and its rule
//	web/live.js         follows a live query with EventSource
//	web/app.js          logs in, searches, writes, and shows the orders
//
// The backend is in cmd/lanternist/demo.
package storefront

import "embed"

// Files has the files that the package's documentation lists.
//
//go:embed schema.sql lanternist.yaml views web
var Files embed.FS
