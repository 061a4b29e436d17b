package typegen

import (
	"slices"
	"strings"
)

// filter adds the type of a filter, after those of the elements of its lists, and returns its name. search has the
// paths of fields, relative to their object.
func (w *pyWriter) filter(owner []string, fields []Field, search []SearchField) string {
	name := w.names.take(slices.Concat(owner, []string{"filter"})...)
	var members []pyMember
	for _, f := range search {
		text := "lanternist.Exists"
		if f.Exact {
			text = "lanternist.Condition[" + pyValues[f.Kind] + "]"
		}
		members = append(members, pyMember{f.Path, text})
	}
	// The types of these keys are in quotes, so that they can be recursive. A field of the same name keeps its conditions.
	allow := func(key, text string) {
		if i := slices.IndexFunc(members, func(m pyMember) bool { return m.name == key }); i >= 0 {
			members[i].text = pyString(members[i].text + " | " + text)
		} else {
			members = append(members, pyMember{key, pyString(text)})
		}
	}
	eachList(fields, "", func(path string) {
		if inner := searchBelow(search, path); len(inner) > 0 {
			allow(path, "lanternist.Elements["+w.filter(slices.Concat(owner, []string{path, "element"}), nil, inner)+"]") // braces do not nest
		}
	})
	for _, key := range []string{"or", "nor"} {
		allow(key, "lanternist.Alternatives["+name+"]")
	}
	w.body.WriteString(pyTypedDict(name, members, false))
	return name
}

// eachList calls visit with the path of each list, at any depth.
func eachList(fields []Field, prefix string, visit func(path string)) {
	for _, f := range fields {
		inner := f.Type.Fields
		if f.Type.Kind == List {
			inner = f.Type.Elem.Fields
			visit(prefix + f.Name)
		}
		eachList(inner, prefix+f.Name+".", visit)
	}
}

// searchBelow returns the fields below a path, with paths that are relative to it.
func searchBelow(search []SearchField, path string) (below []SearchField) {
	for _, f := range search {
		var ok bool
		if f.Path, ok = strings.CutPrefix(f.Path, path+"."); ok {
			below = append(below, f)
		}
	}
	return below
}
