package blob

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
)

// Parameter is a parameter of a store's URL. It collects its own errors.
type Parameter struct {
	Name     string
	Value    string // the first, if it is Repeated
	Repeated bool
	errs     []error
}

// ReadParameters calls read for each parameter of a URL, in the order of their names. It returns all their errors.
func ReadParameters(u *url.URL, read func(*Parameter)) error {
	var errs []error
	query := u.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		p := Parameter{Name: name, Value: query.Get(name), Repeated: len(query[name]) > 1}
		read(&p)
		errs = append(errs, p.errs...)
	}
	return errors.Join(errs...)
}

// Failf adds an error.
func (p *Parameter) Failf(format string, args ...any) {
	p.errs = append(p.errs, fmt.Errorf(format, args...))
}

// Want adds the error that the value is not what is wanted.
func (p *Parameter) Want(what string) { p.Failf("parameter %s is %q, want %s", p.Name, p.Value, what) }

// Unknown adds the error that the store has no such parameter.
func (p *Parameter) Unknown() { p.Failf("unknown parameter %q", p.Name) }

// Bool returns the value, which must be true or false.
func (p *Parameter) Bool() bool {
	on, err := strconv.ParseBool(p.Value)
	if err != nil {
		p.Want("true or false")
	}
	return on
}

// Flag is Bool, but an empty value means false.
func (p *Parameter) Flag() bool { return p.Value != "" && p.Bool() }
