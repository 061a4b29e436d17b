// Package contracts (for applications) is the registry of declared event types: what producers promise of an event's
// data, and what consumers may rely on.
//
// A type is a folder named like it; each of its versions is a JSON Schema (draft 2020-12) of the member "data" of the
// envelope, in a file of its own, and type.yaml has the settings of the type as a whole:
//
//	events/order.placed/v1.json
//	events/order.placed/v2.json
//	events/order.placed/type.yaml     description, compatibility, deprecated, casts; see settings
//
// Versions run from 1 without holes. A version that was released is never changed or removed, because the journal has
// events of it. A consumer states the version that it wants. Cast converts an event to that version, through all
// versions between, with the mappings that type.yaml declares or with Go functions.
//
// A Registry is immutable and safe for concurrent use. Types that follow from tables are not declared here: package
// schemas has them.
package contracts

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
)

// Errors that callers can distinguish.
var (
	// ErrUnknown is wrapped when a type, or a version of it, is not declared.
	ErrUnknown = errors.New("not declared")
	// ErrInvalid is wrapped when an event's data breaks its version's schema.
	ErrInvalid = errors.New("data breaks the contract")
	// ErrCast is wrapped when an event cannot be converted to the requested version. The same event will fail again.
	ErrCast = errors.New("cast failed")
)

// Config says where the declared types are.
type Config struct {
	// Dir is the folder that has a folder for each type. No folder: no declared types.
	Dir string
	// Files has the content of Dir. Default: the folder on disk. If Files is set, Dir is only used in messages.
	Files fs.FS
	// Compatibility is what each new version must keep, where type.yaml does not say otherwise. Default Backward.
	Compatibility Mode
	// Casts are mappings in Go, beside those that the types declare. Default none.
	Casts []Cast
}

// Registry has the declared event types.
type Registry struct {
	types    map[string]*Type
	warnings Problems
}

// Load reads all types. Its error is Problems, with every mistake and its file and line. Load then also returns the
// types that it could read, so that Check can find more problems. They must not be used for anything else.
func Load(cfg Config) (*Registry, error) {
	r := &Registry{types: map[string]*Type{}}
	if cfg.Dir == "" && cfg.Files == nil {
		return r, nil
	}
	if cfg.Files == nil {
		cfg.Files = os.DirFS(cfg.Dir)
	}
	cfg.Compatibility = cmp.Or(cfg.Compatibility, Backward)
	l := &loader{cfg: cfg}
	for _, t := range l.load() {
		r.types[t.Name] = t
	}
	r.warnings = l.warnings
	return r, errorOf(l.List)
}

// Warnings returns the expressions of casts that compile, but may not do what was meant.
func (r *Registry) Warnings() Problems { return r.warnings }

// Types returns all types, sorted by name.
func (r *Registry) Types() []*Type {
	types := make([]*Type, 0, len(r.types))
	for _, name := range slices.Sorted(maps.Keys(r.types)) {
		types = append(types, r.types[name])
	}
	return types
}

// Type returns the type of that name. The error wraps ErrUnknown and names the type that was likely meant.
func (r *Registry) Type(name string) (*Type, error) {
	if t := r.types[name]; t != nil {
		return t, nil
	}
	return nil, fmt.Errorf("event type %q is %w%s; see: lanternist schemas list", name, ErrUnknown, diag.Suggestion(name, slices.Sorted(maps.Keys(r.types))))
}

// Has reports whether a type is declared.
func (r *Registry) Has(name string) bool { return r.types[name] != nil }
