package config

// Waits reports whether the daemon keeps running while it cannot continue with the source.
func (s *Source) Waits() bool { return s.OnGap == "wait" || s.Recovers() }

// Recovers reports whether the daemon accepts gaps by itself.
func (s *Source) Recovers() bool { return s.OnGap == "recover" }
