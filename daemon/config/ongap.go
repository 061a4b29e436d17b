package config

// Exits reports whether the daemon ends where it would otherwise wait for a person.
func (s *Source) Exits() bool { return s.OnGap == "exit" }

// Recovers reports whether the daemon accepts gaps by itself.
func (s *Source) Recovers() bool { return s.OnGap == "recover" }
