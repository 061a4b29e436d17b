package contracts

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// member is a member of an object, with its value as it is written.
type member struct {
	name  string
	value json.RawMessage
}

// object is a JSON object whose members keep their order and their texts.
type object []member

var errNoObject = errors.New("the data is not an object")

// readObject reads an object.
func readObject(data json.RawMessage) (object, error) {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if t, err := decoder.ReadToken(); err != nil || t.Kind() != '{' {
		return nil, errNoObject
	}
	var o object
	for decoder.PeekKind() != '}' {
		t, err := decoder.ReadToken()
		if err != nil {
			return nil, err
		}
		name := t.String()
		value, err := decoder.ReadValue()
		if err != nil {
			return nil, err
		}
		o = o.set(name, value.Clone())
	}
	return o, nil
}

// get returns the value of a member, or nil.
func (o object) get(name string) json.RawMessage {
	if i := o.index(name); i >= 0 {
		return o[i].value
	}
	return nil
}

func (o object) index(name string) int {
	return slices.IndexFunc(o, func(m member) bool { return m.name == name })
}

// set gives a member a value, in its place or at the end.
func (o object) set(name string, value json.RawMessage) object {
	if i := o.index(name); i >= 0 {
		o[i].value = value
		return o
	}
	return append(o, member{name, value})
}

// drop takes a member out.
func (o object) drop(name string) object {
	return slices.DeleteFunc(o, func(m member) bool { return m.name == name })
}

// append appends the object's JSON.
func (o object) append(dst []byte) []byte {
	dst = append(dst, '{')
	for i, m := range o {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(row.AppendJSONString(dst, []byte(m.name)), ':')
		dst = append(dst, m.value...)
	}
	return append(dst, '}')
}

// at returns the value at a path below the object as it is written, or nil if there is none. The path has at least one
// name.
func (o object) at(path []string) json.RawMessage {
	value := o.get(path[0])
	if len(path) == 1 || value == nil {
		return value
	}
	inside, err := readObject(value)
	if err != nil {
		return nil
	}
	return inside.at(path[1:])
}
