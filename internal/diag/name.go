package diag

import "regexp"

// NameRule describes a valid name, for messages.
const NameRule = "lower-case letters, digits and _, a letter first, at most 63 bytes"

var pattern = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)

// IsValidName reports whether a name can be used unchanged in the names of tables and indexes, in keys and in URLs.
func IsValidName(name string) bool { return pattern.MatchString(name) }
