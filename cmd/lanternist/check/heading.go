package check

// Heading returns the line that introduces the plan.
func (r *Report) Heading() string {
	if r.Against == againstNone {
		return "The first start will do this:"
	}
	return "Compared with " + r.Against + ":"
}
