// Package keys keeps a key for each subject whose data is sealed, and destroys it for good.
//
// A key is in one place of one file, from when it is made until it is overwritten there: no log, no index and no
// compaction has another copy of it. It is encrypted with a master key, which is never in the folder. Subjects are
// found by a keyed hash of their names, so the files do not contain the names.
//
//	store                     identity of the folder, and the key of the hash, wrapped
//	keys-00, keys-01, …       tables of fixed places; each is four times as large as the one before
//
// A subject's hash selects one page of each table. Its key is in any free place of these pages, in the smallest table
// that has one. So the tables fill up, and keys are never moved. To find a subject, one page of each table is read.
//
// Invariants:
//   - A key is there after a crash once Sync has returned. Once Destroy has returned, it never comes back.
//   - A place that had a key never gets another one. So two errors can be distinguished: ErrErased means that the key
//     was destroyed, on purpose. ErrLost means that the folder is not the one that the key was made in.
//
// What it assumes: a sector of 512 bytes is written as a whole or not at all, and a file that is written in place is
// overwritten on the disk. File systems that copy on write, flash memory, snapshots and backups keep the old bytes for
// a while: what they keep is of no use without the master key.
//
// If several machines need the keys, they are entries of the control store instead; see OpenShared. A destroyed key is
// then deleted. Its bytes stay in the servers' logs and files until these are reused, encrypted with the master key.
package keys
