package process

import "fmt"

// repeat handles inputs that have failed before.
func (d *decider) repeat(failed []Input) {
	for n, in := range failed {
		_, expired := d.at.Fired[in.done()]
		_, open := d.at.Calls[in.done()]
		d.in, d.entered, d.resumed, d.queued = in, false, expired, failed[n+1:]
		switch {
		case d.at.Ended():
		case in.ID == d.at.Start.ID:
			d.start()
		case in.Type == answered && !open && d.process.code == nil:
			d.answerAgain()
		default:
			d.handle()
		}
	}
	d.in, d.resumed = d.first, false
}

// resumeState leaves a step that has ended. If no input was repeated and all timers have fired, it starts them again.
func (d *decider) resumeState(repeated bool) error {
	switch s := d.process.state(d.at.State); {
	case d.hasEnded(s):
		return d.proceed(s, Record{})
	case s != nil && !repeated && len(d.at.Timers) == 0:
		d.arrive(moved, s, Record{})
	}
	return nil
}

// allowsSkip returns an error unless the instance is in a step of that name.
func (p *Process) allowsSkip(at *Instance, step string) error {
	switch s := p.state(p.currentName(at.State)); {
	case p.currentName(at.State) != step:
		return fmt.Errorf("the instance is at %s, not at %q", at.State, step)
	case s == nil || s.next == "":
		return fmt.Errorf("%s is a state, and no step follows it; append an event that it waits for, or use undo or cancel", at.State)
	}
	return nil
}

// skipStep leaves the current step, whatever it waits for.
func (d *decider) skipStep(step string) error {
	d.abandon(step)
	return d.proceed(d.process.state(step), Record{})
}
