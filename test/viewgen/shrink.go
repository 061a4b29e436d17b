package viewgen

import "slices"

// Shrink removes parts of the case for as long as fails returns true for the rest. It is called with the case itself.
//
// A candidate may lack a field or a column that another part needs. So fails must return true only for the same kind of
// failure as the original one.
func (c *Case) Shrink(fails func(*Case) bool) {
	s := &shrinker{fails: func() bool { return fails(c) }}
	for s.progress = true; s.progress; {
		s.progress = false
		shorten(s, &c.Views, 1)
		reset(s, &c.SummaryFrom)
		shorten(s, &c.Steps, 0)
		for _, v := range c.Views {
			s.view(v)
		}
		s.tables(c)
		for _, step := range c.Steps {
			shorten(s, &step.statements, 0)
			reset(s, &step.Restart)
			reset(s, &step.Reload)
			reset(s, &step.Together)
			reset(s, &step.Chunks)
		}
		shorten(s, &c.rows, 0)
		reset(s, &c.LoadFirst)
		for _, t := range c.tables {
			shorten(s, &t.columns, 1)
			reset(s, &t.full)
		}
	}
}

type shrinker struct {
	fails    func() bool
	progress bool
}

// replace stores a value, and restores the earlier one unless the case still fails.
func replace[T any](s *shrinker, place *T, value T) bool {
	before := *place
	if *place = value; !s.fails() {
		*place = before
		return false
	}
	s.progress = true
	return true
}

// reset tries the zero value.
func reset[T comparable](s *shrinker, place *T) {
	var zero T
	if *place != zero {
		replace(s, place, zero)
	}
}

// shorten tries to remove runs of elements, the longest and last first, and keeps at least the given number.
func shorten[T any](s *shrinker, list *[]T, least int) {
	for size := len(*list); size > 0; size /= 2 {
		for end := len(*list); end > 0; end -= size {
			if rest := slices.Concat((*list)[:max(0, end-size)], (*list)[end:]); len(rest) >= least {
				replace(s, list, rest)
			}
		}
	}
}

// tables tries to remove each table together with its statements.
func (s *shrinker) tables(c *Case) {
	for _, t := range slices.Clone(c.tables) {
		others := func(st statement) bool { return st.table != t }
		smaller := *c
		smaller.tables, smaller.rows, smaller.Steps = filter(c.tables, func(o *table) bool { return o != t }), filter(c.rows, others), nil
		for _, step := range c.Steps {
			shorter := *step
			shorter.statements = filter(step.statements, others)
			if slices.Contains(t.instances(), step.Reload) {
				shorter.Reload = ""
			}
			smaller.Steps = append(smaller.Steps, &shorter)
		}
		if len(smaller.tables) > 0 {
			replace(s, c, smaller)
		}
	}
}

func (s *shrinker) view(v *View) {
	shorten(s, &v.roots, 1)
	reset(s, &v.field)
	for _, r := range v.roots {
		reset(s, &r.where)
		s.object(r.object)
		if r.group != nil {
			s.join(r.group.rows)
			shorten(s, &r.group.rows.target.fields, 0)
		}
	}
}

func (s *shrinker) object(o *object) {
	shorten(s, &o.fields, 1)
	reset(s, &o.short)
	for _, j := range o.joins() {
		s.join(j)
	}
}

func (s *shrinker) join(j *join) {
	reset(s, &j.where)
	reset(s, &j.when)
	reset(s, &j.linkWhere)
	reset(s, &j.limit)
	shorten(s, &j.order, j.leastOrder())
	shorten(s, &j.on, 1)
	shorten(s, &j.to, 1)
	s.object(j.target)
}
