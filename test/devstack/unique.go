package devstack

import (
	"crypto/rand"
	"strings"
)

// UniqueName returns a name that no other test has: lower case, begins with a letter, 20 characters.
func UniqueName() string { return "test" + strings.ToLower(rand.Text()[:16]) }
