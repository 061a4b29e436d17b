//go:build !sabotage

package sabotage

// Enabled reports whether safeguards can be off.
const Enabled = false

// Off reports whether a safeguard is off.
func Off(Safeguard) bool { return false }
