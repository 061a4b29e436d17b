package ingest

// tableState is what must happen before the journal's readers have the source's rows of a captured table. Every state
// but tableCurrent is stored as a taskRecord before it takes effect. The table is in doubt until it is current again.
type tableState int

const (
	// tableCurrent needs only the stream and the loader. It is the first state, and a finished recoveryRun sets it.
	tableCurrent tableState = iota
	// tableComparing needs the differences between mirror and source. A check or a Bridge sets it.
	tableComparing
	// tableResending needs the differences between consumers and mirror. claimName, reloadTable or ResendAfterGap sets it.
	tableResending
	// tableComparingAndResending needs both, in this order. The second of the two requests sets it.
	tableComparingAndResending
	// tableNew needs its first load sent to consumers, unless that has no rows. claimName sets it.
	tableNew
	// tableDropping needs its rows dropped from the mirror. reloadTable sets it, and runs again after a crash.
	tableDropping

	tableStates // their number
)

// tableInput is something that happens to a captured table.
type tableInput int

const (
	changesMissed tableInput = iota // rows may have changed without events
	rowsReplaced                    // consumers have other rows under the table's name
	tenantAdded                     // the table belongs to a new tenant
	rowsUnusable                    // the mirror cannot keep its rows, and those of consumers are wrong, too
	reloadNeeded                    // the mirror cannot keep its rows, for a reason that does not affect consumers
	rowsDropped                     // the mirror has dropped its rows
	runFinished                     // a recoveryRun has appended all differences, and ended the doubt

	tableInputs // their number
)

// next returns the state after an input.
func (s tableState) next(in tableInput) tableState {
	asksResend := in == rowsReplaced || in == tenantAdded
	switch {
	case s == tableDropping && in == rowsDropped:
		return tableResending
	case s == tableDropping, in == rowsUnusable, in == reloadNeeded && s.hasStaleRows():
		return tableDropping
	case in == changesMissed && s.resends(), asksResend && s.hasStaleRows():
		return tableComparingAndResending
	case in == changesMissed:
		return tableComparing
	case in == tenantAdded && s == tableCurrent:
		return tableNew
	case asksResend:
		return tableResending
	case in == runFinished:
		return tableCurrent
	}
	return s
}

// hasStaleRows reports whether the mirror's rows may differ from the source's.
func (s tableState) hasStaleRows() bool {
	return s == tableComparing || s == tableComparingAndResending || s == tableDropping
}

// resends reports whether the rows of consumers may differ from the mirror's.
func (s tableState) resends() bool { return s != tableCurrent && s != tableComparing }

// gapKind is what is known about the changes that the stream has left out. Each kind includes those before it.
type gapKind int

const (
	gapPossible       gapKind = iota // only a difference proves a gap
	gapOfTable                       // there is a gap even without a difference
	gapOfAll                         // it is part of a gap of all tables
	gapAnnounced                     // the journal has that gap, so a comparison appends none
	gapAnnouncedAgain                // the work for an earlier gap of all tables was unfinished
)

// after returns the kind that includes an earlier gap. The announcement of that one does not cover the new one.
func (g gapKind) after(old gapKind) gapKind {
	if g == gapAnnounced && old >= gapOfAll {
		return gapAnnouncedAgain
	}
	return max(g, min(old, gapOfAll))
}
