// Package asof makes views as of a moment: a copy of a view's documents as the source was at one
// point in commit order. The copy has a name of its own, and stays until it is removed.
//
// A moment is a time or a position. It stands for all transactions up to a point in commit order. For a position, these
// are the transactions that committed before it, as with a token. For a time, they are those that come, in commit
// order, before the first one that committed after it by the source's clock. Postgres takes a commit's time a little
// before its place in the order. So two transactions of the same microseconds may have times in the opposite order. The
// order counts, and the same moment always yields the same documents.
//
// Make restores the newest checkpoint of the mirror that is not after the moment to a folder of its own. It applies the
// journal's events up to the moment, and composes every document from the result.
//
// Invariants:
//   - The documents are the definition, evaluated on the tables as they were after those transactions and no others. If
//     something is not known (a table that was not captured then, events that are gone), nothing is made, and the error
//     names it.
//   - A view that is being made, or being removed, is not shown. A crash leaves its record, and the next start removes
//     the rest.
//   - What a sink already holds under the name is never changed.
//
// A column that did not exist yet has the value that older rows of the table have now: its default, or null. The view
// has its present definition, compiled against the present definitions of its tables. Both are stored with the view.
// But a column has the kind of type that it had then, and a tenant that came later is left out.
package asof
