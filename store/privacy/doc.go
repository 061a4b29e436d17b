// Package privacy encrypts the personal data in events with a key for each person. Destroying the
// key makes the data unreadable, wherever it was stored.
//
// Rules define which columns of which tables are personal, and which column names the subject. A Sealer takes their
// values out of rows before the journal stores them, and puts them back when it reads. So all readers of the
// journal see whole rows. In the rows of a subject that was erased, these values are row.Erased. Positions, keys
// and all other columns stay.
//
// Invariants:
//   - A key is durable before anything that it sealed is.
//   - An event of an erased subject is read without the values, and without an error. A key that is missing and was not
//     destroyed is always an error: nothing looks erased because a folder was not mounted.
//   - Each row belongs to its own subject. When an update changes the subject of a row, the old row belongs to the old
//     subject, and the new row to the new one.
//
// Package keys stores the keys, and package erasure carries out everything else that belongs to an erasure.
package privacy
