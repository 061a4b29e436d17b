// Package erasing carries an erasure to all nodes of a cluster.
//
// The leader destroys the keys, and then announces the erasure under the next number. Each other node then drops the
// keys and batches in its memory, and removes deleted rows from its mirror's files. It confirms the number in its
// heartbeat. No step depends on the subject, so one pass covers any number of missed erasures.
//
// Invariants:
//   - An erasure is announced after its keys are destroyed, and before its record is marked as done. So a new leader
//     announces an interrupted erasure again.
//   - A node confirms an erasure only after its mirror has applied the journal up to the erasure.
//   - The confirmed number is stored in the mirror's folder. If it is lost, the node repeats the erasure.
//
// Package ingest loads a table again if the mirror meets a change whose values were erased.
package erasing
