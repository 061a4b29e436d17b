// Package erasure makes everything that is stored about a subject unreadable, and reports what it
// did and what is left.
//
// The main step is a single write: the subject's key is overwritten. From then on nobody can read what it
// sealed in journal, archive and mirror checkpoints. For data that is not sealed there is an Eraser for each
// store that has copies of its own.
//
// Invariants:
//   - An erasure is recorded durably, with its keys, before anything is done. If it is interrupted, the next start
//     finishes it. Each step can be repeated.
//   - The key is destroyed between two deliveries and after the mirror is durable. So the mirror never has to be filled
//     from events that cannot be read any more.
//   - A key that is on record stays destroyed: if it comes back with an older copy of the folder,
//     it is destroyed again.
//
// The source is not changed. What it still has about the subject is reported, and is stored again with its next change.
//
// In a cluster, a Leader and each Node repeat the erasure on all nodes.
package erasure
