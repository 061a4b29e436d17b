package contracts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// maxShown is how many mistakes of one event an error names.
const maxShown = 8

// Validate returns an error if data breaks the version's schema; nil is null. The error wraps ErrInvalid and names the
// place.
func (v *Version) Validate(data json.RawMessage) error {
	value, err := decode(data)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrInvalid, v, err)
	}
	if err := v.accepts(value); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrInvalid, v, err)
	}
	return nil
}

// breach is where and how a value breaks a schema.
type breach struct {
	at    string // JSON pointer to the first place
	text  string // as the API has it in invalid events
	brief string // for the reports of Check: see describe
}

func (b *breach) Error() string { return b.text }

// accepts returns what is wrong with a value, or nil; its error is a *breach.
func (v *Version) accepts(value any) error {
	err := v.schema.Validate(value)
	var several *jsonschema.ValidationError
	if !errors.As(err, &several) {
		return err
	}
	var texts, briefs []string
	list := leaves(several, nil)
	for i, leaf := range list {
		if i == maxShown {
			texts, briefs = append(texts, "and more"), append(briefs, "and more")
			break
		}
		texts, briefs = append(texts, leaf.Error()), append(briefs, describe(leaf))
	}
	return &breach{pointerOf(list[0].InstanceLocation), strings.Join(texts, "; "), strings.Join(briefs, "; ")}
}

// describe returns the text of a mistake. It names no place if the mistake concerns the value as a whole.
func describe(leaf *jsonschema.ValidationError) string {
	return strings.TrimPrefix(leaf.Error(), "at '': ")
}

// maxExponent bounds the exponents of numbers: comparing 1e1000000000 exactly takes a gigabyte.
const maxExponent = 1000

// decode reads JSON with its numbers as they are written.
func decode(data json.RawMessage) (any, error) {
	if data == nil {
		return nil, nil
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return value, bounded(value)
}

// bounded refuses numbers that are too large to calculate with.
func bounded(value any) error {
	switch v := value.(type) {
	case json.Number:
		at := strings.IndexAny(string(v), "eE")
		if at < 0 {
			return nil
		}
		if exponent, err := strconv.Atoi(string(v[at+1:])); err != nil || exponent > maxExponent || exponent < -maxExponent {
			return fmt.Errorf("number %.40s is out of range", v)
		}
	case []any:
		for _, item := range v {
			if err := bounded(item); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, member := range v {
			if err := bounded(member); err != nil {
				return err
			}
		}
	}
	return nil
}
