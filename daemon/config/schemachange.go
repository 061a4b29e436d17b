package config

import "slices"

// Halts reports whether every change of a table pauses its views. table is a qualified name.
func (s *Source) Halts(table string) bool {
	return (s.SchemaChange == "halt") != slices.Contains(s.SchemaChangeExcept, table)
}

// Follows reports whether views follow migrations by themselves, except for those of the tables for which Halts is true.
func (s *Source) Follows() bool { return s.SchemaChange == "follow" }

// SetsSchemaChange reports whether the file has the setting source.schema_change.
func (c *Config) SetsSchemaChange() bool { return c.lines["source.schema_change"] > 0 }
