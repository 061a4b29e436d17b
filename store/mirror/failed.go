package mirror

// A table fails when one of its changes cannot be applied: the mirror stops following it. This is committed with
// the batch that has the change, so it survives a crash. It lasts until DropTable deletes the table.

// hasFailed reports whether the table has failed, in this batch or before it.
func (s *stage) hasFailed() bool {
	if s.state != nil {
		return s.state.Failure != ""
	}
	return s.t.state.Failure != ""
}

// stopFollowing stages that the table is not followed any more.
func (s *stage) stopFollowing(why error) {
	state := s.edit()
	state.Complete, state.Failure = false, storedFailure(why)
	if state.Key == nil {
		state.Key = []string{} // so that Tables lists it
	}
	s.m.failures.Add(1)
	s.m.log.Warn("table not followed any more, it must be loaded again", "table", state.Name, "error", why)
}

// Forsake stops following a table, because the caller has a change of it that must not be applied.
func (b *Batch) Forsake(oid uint32, why error) {
	if s := b.stage(oid); !s.hasFailed() {
		s.stopFollowing(why)
	}
}

// Forsook returns how often a table has failed since the mirror was opened.
func (m *Mirror) Forsook() uint64 { return m.failures.Load() }

// Forsaken returns the tables that are not followed any more, by OID, with the reason. It may wait for the current
// batch.
func (m *Mirror) Forsaken() map[uint32]string {
	found := map[uint32]string{}
	for _, t := range m.allTables() {
		if t.complete.Load() {
			continue
		}
		t.mu.Lock()
		if t.state.Failure != "" {
			found[t.oid] = t.state.Failure
		}
		t.mu.Unlock()
	}
	return found
}
