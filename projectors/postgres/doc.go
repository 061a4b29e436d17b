// Package postgres stores the documents of views in tables of a Postgres database. It serves reads by id, lookups and
// searches, and applications can query the same documents with SQL.
//
// A Client is a pool of connections to one schema. A Store is one view in it (sink.Store). Each generation has a
// table of its own, beside one for its dictionary and one for its vectors. A SQL view with the view's name shows the live one.
//
// Invariants:
//   - A document is replaced only by one of the same or a newer version. A deletion leaves a row without a document, so
//     that this also holds for deleted documents.
//   - A checkpoint commits after the documents that it covers, on a server with synchronous_commit = on.
//   - Promotion is one transaction: readers see the old generation or the new one, and grants on the SQL view survive.
//   - A column of the SQL view stays with the path of its field.
//   - Nothing remains in a session that a pooler shares with other programs.
//   - Each write increments a counter in its own transaction. A server that has fewer writes than this process has seen
//     acknowledged has lost documents, as after a failover to an asynchronous standby. Then writes return
//     sink.ErrLost, and reads are refused until the documents are complete again.
//
// # Copies
//
// By its deployment's name, a generation from a dump looks like one that another deployment writes here. So each stored
// checkpoint has the optional member "home", which identifies the database in which it was saved. Earlier releases
// ignore it, and remove it when they save. A deployment's generations are copies only if one has another home, and none
// has this one. No daemon removes a copy, because the dump may be a restore in which its deployment will continue.
package postgres
