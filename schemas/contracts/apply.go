package contracts

import "cmp"

// apply applies the settings of type.yaml to the type, and reports those that fit no version.
func (l *loader) apply(t *Type) {
	s := &t.settings
	newest := t.Latest().schema
	t.Description = cmp.Or(s.description, newest.Description, newest.Title)
	if s.compatibility != "" {
		t.Compatibility = s.compatibility
	}
	if s.namingException == "" {
		for _, problem := range nameProblems(t.Name) {
			l.Addf(t.dir, 0, "%s; if the name must stay, say why in %s: naming_exception", problem, settingsFile)
		}
	}
	for number, why := range s.deprecated {
		v, err := t.Version(number)
		if err != nil {
			l.Addf(s.file, why.line, "deprecated: %v", err)
			continue
		}
		v.Deprecated = why.text
	}
	t.casts = map[edge]*step{}
	for _, def := range s.casts {
		between := edge{def.from, def.to}
		_, err := t.Version(def.from)
		if err == nil {
			_, err = t.Version(def.to)
		}
		switch {
		case err != nil:
			l.Addf(s.file, def.line, "cast: %v", err)
		case def.from == def.to:
			l.Addf(s.file, def.line, "a cast from version %d to itself changes nothing", def.from)
		case t.casts[between] != nil:
			l.Addf(s.file, def.line, "the cast from version %d to %d is declared twice", def.from, def.to)
		default:
			if m := l.compileMapping(t, &def); m != nil {
				t.casts[between] = &step{edge: between, cast: m.apply, file: s.file, line: def.line}
			}
		}
	}
	t.connect()
}

// functions adds the casts that are written in Go.
func (l *loader) functions(types []*Type) {
	for _, c := range l.cfg.Casts {
		between := edge{c.From, c.To}
		found := false
		for _, t := range types {
			if t.Name != c.Type {
				continue
			}
			found = true
			switch {
			case c.From < 1 || c.To < 1 || c.From > len(t.Versions) || c.To > len(t.Versions) || c.From == c.To:
				l.Addf(t.dir, 0, "a cast in Go is from version %d to %d, but the type has versions 1 to %d", c.From, c.To, len(t.Versions))
			case t.casts[between] != nil:
				l.Addf(t.dir, 0, "the cast from version %d to %d is declared twice, once in Go", c.From, c.To)
			default:
				t.casts[between] = &step{edge: between, cast: c.Func, file: t.dir}
				t.connect()
			}
		}
		if !found {
			l.Addf(l.place("."), 0, "a cast in Go is for type %q, which has no folder", c.Type)
		}
	}
}
