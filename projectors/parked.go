package projectors

import "github.com/lanternist/lanternist/store/deadletter"

// Unwritten returns the documents of the live generation whose newest versions are dead letters. It does no I/O.
func (r *Runner) Unwritten() (deadletter.Unwritten, error) {
	return r.projector.letters.Unwritten(r.projector.cfg.Name), nil
}
