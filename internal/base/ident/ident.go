// Package ident checks the names that users give to views, folds, processes and their parts.
package ident

import "regexp"

// Rule describes a valid name, for messages.
const Rule = "lower-case letters, digits and _, a letter first, at most 63 bytes"

var pattern = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)

// Valid reports whether a name can be used unchanged in the names of tables and indexes, in keys and in URLs.
func Valid(name string) bool { return pattern.MatchString(name) }
