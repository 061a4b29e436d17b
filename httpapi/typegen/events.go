package typegen

import "slices"

// Event is a type of the events that a consumer of a view gets.
type Event struct {
	Name        string // follows the view's name and a dot
	Description string
	Data        []Field
}

// Events returns the event types of the view.
func (v *View) Events() []Event {
	common := []Field{{Name: "id"}, {Name: "version"}}
	document := Field{Name: "document", Type: Type{Kind: Object, Fields: v.Fields}}
	return []Event{
		{"stored", "A document of the view " + v.Name + " is new or has changed.", append(slices.Clone(common), document)},
		{"removed", "A document has left the view " + v.Name + ".", common},
	}
}

// eachEvent calls declare for each event of the views that have consumers. documents has the names of the views' types,
// which the events refer to. Writers call it last, so that a new consumer renames no other type.
func (m Model) eachEvent(documents []string, n names, declare func(name string, data []Field)) {
	for i := range m.Views {
		if !m.Views[i].Consumed {
			continue
		}
		for _, e := range m.Views[i].Events() {
			for j := range e.Data {
				e.Data[j].Type.declared = documents[i] // the only object is the document
			}
			declare(n.take(documents[i], e.Name), e.Data)
		}
	}
}
