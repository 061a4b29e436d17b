package postgres

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Config names the database and the schema. Zero fields have their defaults.
type Config struct {
	// URL of the database, as libpq takes it. It leads to the server, or to a pooler in session or transaction mode.
	// Required.
	URL string
	// RenewableURL replaces URL, and is read again after a refused login. Default: none.
	RenewableURL *secret.Value
	// Schema holds all tables and SQL views. The user needs the right to create it, or to create tables in it. Default
	// "lanternist_views".
	Schema string
	// Connections is the maximum number of connections. Half of them write, the others read. Searches get three
	// quarters of those. Default 16.
	Connections int
	// Timeout bounds a statement that reads or writes documents. Default 30s.
	Timeout time.Duration
	// Tombstones is how long a deletion is remembered, so that an older write cannot undo it. Default 1h.
	Tombstones time.Duration
	// ApplicationName is the application_name of the sessions. Default "lanternist views".
	ApplicationName string
	// Circuit is shared with the projectors that write to this database. While it is open, reads are refused at once.
	// Default: none.
	Circuit *sink.Circuit
	// Pin keeps the client from changing another database that the URL leads to. Default: none.
	Pin Pin
}

// DefaultSchema is the schema of a configuration that names none.
const DefaultSchema = "lanternist_views"

func (c Config) withDefaults() Config {
	c.Schema = cmp.Or(c.Schema, DefaultSchema)
	c.ApplicationName = cmp.Or(c.ApplicationName, "lanternist views")
	if c.Connections <= 0 {
		c.Connections = 16
	}
	if c.Timeout <= 0 {
		c.Timeout = 30 * time.Second
	}
	if c.Tombstones <= 0 {
		c.Tombstones = time.Hour
	}
	return c
}

// orDiscard returns the log, or one that discards everything.
func orDiscard(log *slog.Logger) *slog.Logger {
	if log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return log
}
