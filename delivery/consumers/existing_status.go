package consumers

import "time"

// RunStatus is the progress of a run.
type RunStatus struct {
	Consumer  string        `json:"consumer"`
	Projector string        `json:"projector" doc:"Its status has the errors of delivery, and the dead letters."`
	State     RunState      `json:"state" enum:"running,done,canceled"`
	Started   time.Time     `json:"started"`
	Finished  time.Time     `json:"finished,omitzero"`
	Rows      int64         `json:"rows" doc:"Rows that were delivered, parked, or not selected by when and pattern."`
	Total     int64         `json:"total" doc:"About how many rows the loaded tables have."`
	Tables    []TableStatus `json:"tables" doc:"In the order in which they are sent."`
}

// TableStatus is the progress of one table of a run.
type TableStatus struct {
	Table  string   `json:"table"`
	State  RunState `json:"state" enum:"pending,waiting,running,done,removed,canceled"`
	Rows   int64    `json:"rows"`
	Total  int64    `json:"total"`
	Reason string   `json:"reason,omitempty" doc:"Why the table waits."`
}

// Waiting returns the first table that waits and its reason, or "".
func (s *RunStatus) Waiting() string {
	for _, t := range s.Tables {
		if t.State == RunWaiting {
			return t.Table + ": " + t.Reason
		}
	}
	return ""
}

// Status returns the progress of the latest run, and reports whether there is one. It does no I/O.
func (s *Sender) Status() (RunStatus, bool) {
	r := s.run.Load()
	if r == nil {
		return RunStatus{}, false
	}
	status := RunStatus{Consumer: s.cfg.Consumer, Projector: s.cfg.Projector, State: r.State, Started: r.Started, Finished: r.Finished}
	captured := s.parts.Tables()
	for _, c := range r.Tables {
		t := s.tableStatus(r, c, captured)
		status.Rows, status.Total, status.Tables = status.Rows+t.Rows, status.Total+t.Total, append(status.Tables, t)
	}
	return status, true
}

func (s *Sender) tableStatus(r *run, c cursor, captured []Table) TableStatus {
	status := TableStatus{Table: c.Name, State: c.State, Rows: c.Rows, Total: c.Rows}
	if !c.unfinished() {
		return status
	}
	if n, counted := s.counts.Load(c.OID); counted {
		status.Total = max(c.Rows, n.(int64)) // nothing else is stored there
	}
	if !r.running() {
		status.State = RunCanceled
	} else if t, found := c.find(captured); found {
		if _, status.Reason = s.loaded(t); status.Reason != "" {
			status.State = RunWaiting
		}
	}
	return status
}
