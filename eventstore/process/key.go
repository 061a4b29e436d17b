package process

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/cockroachdb/apd/v3"
)

// Key returns the key of the instance that an event belongs to. Equal numbers have the same key.
func (p *Process) Key(in *Input) (string, error) {
	key, _, err := p.KeyAndNumber(in)
	return key, err
}

// KeyAndNumber is Key. If the key is a number, it also returns that as it is written, which is the key that releases gave to
// the instance.
func (p *Process) KeyAndNumber(in *Input) (key, number string, err error) {
	read, uncast := p.Versions.Read(*in)
	if uncast != nil {
		read.Version = 0 // the data as it was written may name the instance, which then becomes stuck
	}
	if key, number, err = p.keyOf(&read); err != nil {
		return "", "", errors.Join(uncast, err)
	}
	return key, number, nil
}

func (p *Process) keyOf(in *Input) (key, number string, err error) {
	if p.code != nil {
		key, err = p.code.key(in)
		return key, "", err
	}
	e := cmp.Or(p.Keys[in.Type], p.Keys[""])
	if e == nil {
		return "", "", fmt.Errorf("the process does not read %s", in.Type)
	}
	key, number, err = e.name(&Values{Process: p, Input: in})
	if err == nil && key == "" {
		err = fmt.Errorf("%s: %q is empty", e.What, e.Text)
	}
	return key, number, err
}

// name evaluates a key or a lock. If the result is a number, name is its NumberKey, and number is how it is written.
func (e *Expression) name(v *Values) (name, number string, err error) {
	raw, err := e.json(v)
	if err != nil {
		return "", "", err
	}
	if name, ok := NumberKey(string(raw)); ok {
		return name, string(raw), nil
	}
	return textOf(raw), "", nil
}

// textOf returns JSON as a text: a string without its quotes, and null as "".
func textOf(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text
	}
	return string(raw)
}

// jsonNumber matches the numbers of JSON. An exponent of more than three digits makes a number too long for a key.
var jsonNumber = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]{1,3})?$`)

// NumberKey returns the one text of all numbers that equal a number of JSON: it has no exponent, and no zero at the end of a
// fraction. It reports false for any other text.
func NumberKey(number string) (string, bool) {
	if !jsonNumber.MatchString(number) {
		return "", false
	}
	d, _, err := apd.NewFromString(number)
	if err != nil {
		return "", false
	}
	d.Reduce(d)
	return d.Text('f'), true
}
