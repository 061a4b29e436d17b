// Package search keeps documents of views in Elasticsearch and reads them.
//
// It implements sink.Store and sink.Generation for Elasticsearch, and translates the plans of package
// views/query into its searches.
//
// A generation of view v is the index <prefix>v-g<N>. Readers use the alias <prefix>v. Writers use the alias
// <index>-w<term> with require_alias, so that writing to a deleted index is an error and never creates it again. The
// index's _meta describes its contents. The checkpoint is a document of the index, hidden by both aliases: whatever is
// restored, copied or deleted, documents and checkpoint stay together.
//
// Invariants:
//   - A write carries the journal offset as an external version (external_gte). An older write changes nothing, and a
//     deleted document does not come back while Elasticsearch remembers the deletion. It can forget deletions at any
//     time, because it keeps them in memory only.
//   - The writers' alias names the term, and Store.Fence replaces it. A bulk request that Elasticsearch accepted before
//     that may still be applied, so the first deletions are repeated (Store.Maintain).
//   - An index that has lost an acknowledged write takes no checkpoint that counts, and answers only lenient reads.
//   - A document that Elasticsearch refuses is reported with the reason. The other documents of the call are written.
//   - A reader that asks for an offset (Refresh) sees every write up to it.
//   - Queries are checked against the view's mapping before they are sent to Elasticsearch. Sizes, clauses and open
//     points in time are bounded.
//   - The answer to a query with a Restriction depends only on the documents and fields that it admits.
//
// Retrying with backoff, parking and the order of writes are left to package projectors; tokens and waiting to package
// httpapi.
package search
