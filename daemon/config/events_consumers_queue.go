package config

import "time"

// Queue configures a consumer whose events workers pull over HTTP.
type Queue struct {
	// Key is a CEL expression. Events with the same key go to one worker at a time, in order. Default subject.
	Key string `yaml:"key"`
	// Lease is how long a worker has a message, unless it asks for another time; at most 12h. Default 30s.
	Lease Duration `yaml:"lease,omitempty"`
	// Attempts is how often a message may fail before it becomes a dead letter. Default: the projector's max_attempts.
	Attempts int `yaml:"attempts,omitempty"`
	// MaxMessages is the number of unacknowledged messages at which further events wait in the journal; at most
	// 1,000,000. Default 100,000.
	MaxMessages int `yaml:"max_messages,omitempty"`
}

func (p *parser) validateQueue(at string, q *Queue) {
	if p.refused[at] {
		return
	}
	if q == nil {
		p.add(p.line(at), "%s has no value; write queue: {} for a queue with the defaults", at)
		return
	}
	for _, setting := range []struct {
		name, want string
		valid      bool
	}{
		{"lease", "1ms to 12h", q.Lease.D() >= time.Millisecond && q.Lease.D() <= 12*time.Hour},
		{"attempts", "1 or more", q.Attempts >= 1},
		{"max_messages", "1 to 1000000", q.MaxMessages >= 1 && q.MaxMessages <= 1_000_000},
	} {
		path := at + "." + setting.name
		if _, given := p.lines[path]; given && !setting.valid && !p.refused[path] {
			p.add(p.line(path), "%s is out of range; want %s", path, setting.want)
		}
	}
}
