package main

import "fmt"

// detailed returns a phase as a sample that is also in the table of details. It does not read the backlog.
func (p phase) detailed(name, about string) sample {
	s := p.sample(name, about)
	s.Apart, s.Detailed = true, true
	return s
}

// details returns the table of the detailed lines, or "" if there are none.
func (r *result) details() string {
	rows := [][]string{{"", "seconds", "CPU µs each", "source CPU µs each", "peak MiB", "read MiB", "read from disk MiB"}}
	for _, l := range r.Lines {
		if l.Detailed {
			rows = append(rows, []string{
				l.Name, number(l.Seconds, 2), number(l.CPU*10, 1), number(l.SourceCPU*10, 1),
				mebibytes(l.PeakBytes), mebibytes(l.ReadBytes), mebibytes(l.DiskReadBytes),
			})
		}
	}
	if len(rows) == 1 {
		return ""
	}
	return "\n" + alignLeft(rows, func(column int) bool { return column == 0 })
}

// details returns the resources of a detailed sample for its line of progress, or "" for other samples.
func (s sample) details() string {
	if !s.Detailed {
		return ""
	}
	each := 1e6 / float64(s.Operations)
	return fmt.Sprintf("; CPU %.0f µs each, source %.0f µs; peak %d MiB; read %d MiB, from disk %d MiB",
		s.CPUSeconds*each, s.SourceCPUSeconds*each, s.PeakBytes>>20, s.ReadBytes>>20, s.DiskReadBytes>>20)
}

func mebibytes(bytes int64) string { return number(float64(bytes)/(1<<20), 1) }
