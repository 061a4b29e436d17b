// Package dev runs a configuration with temporary state, for development and tests.
//
// A run has a random name, which its slot, publication, schema and prefixes contain. It owns the port, and starts one
// session after another. A session is a daemon in this process, with a new folder and a temporary slot. It applies
// saved files and migrations as "lanternist apply" does. Whatever that cannot do ends the session, and the next one
// loads the tables again. So the package has no recovery of its own.
//
// # Leftovers
//
// Postgres drops the slot with its connection. The session removes the rest. After a kill, a waiting shell runs
// "lanternist dev --clean", because even an unread publication makes Postgres refuse updates of a table that loses its
// key. If the shell is killed too, the next session on that database removes the leftovers.
//
// Leftovers are found by their publication, or by their folder if the database was dropped. A session holds an advisory
// lock for its name and a lock on its folder. Nothing is removed while another process holds either.
//
// # Pauses
//
// Postgres refuses DROP DATABASE at once if a slot is active, so a session cannot notice the attempt. The request to
// disconnect cannot pass through the database that is dropped. It is therefore a locked folder, which ends with its
// process.
//
// # Polling
//
// Files are polled, which also works with editors that rename and with the mounts of containers. The catalog is polled,
// because an event trigger needs a superuser and would be one more leftover.
package dev
