package daemon

// phase is what a view is doing, or what it waits for. It is derived from the state, and never stored.
type phase int

const (
	phaseCurrent    phase = iota // its projectors follow its file
	phaseBuilding                // its projectors are being moved to the wanted view
	phaseWaiting                 // its next file does not fit the tables
	phasePrepared                // its next file fits, and waits for an apply
	phaseRefused                 // a new generation lacked documents, or a migration has left the file behind
	phaseRolledBack              // a person has chosen an earlier definition than that of its file
	phaseMissing                 // a start has found no file for it; it stays current, and is not served
	phaseRemoved                 // an apply has removed it
)

// phase returns the phase of the view. If several apply, it returns the one that must end first.
func (v deployedView) phase() phase {
	switch {
	case v.missing:
		return phaseMissing
	case v.switching != nil:
		return phaseBuilding
	case v.preparedView() != nil:
		return phasePrepared
	case v.prepared != nil:
		return phaseWaiting
	case v.wanted == nil:
		return phaseRemoved
	case v.rejected.Source != "":
		return phaseRolledBack
	case v.notPromoted != "" || v.refusal != nil:
		return phaseRefused
	}
	return phaseCurrent
}
