// Package migrations (for applications) has the SQL for the objects in the source's schema lanternist: functions that
// write to the log, the outbox table and the event store.
//
// Invariants:
//   - Migrations are applied in the order of their numbers, each in a transaction of its own that also records it.
//   - Each may be run again, by hand or after a crash, and then changes nothing. Programs that apply them at once take
//     turns.
//   - Every function has a fixed search_path, so the settings of a caller's session do not affect it.
//
// A migration that has been released is never changed. A later one changes what it created.
//
// The folder may import event and the folders below it in ARCHITECTURE.md.
package migrations
