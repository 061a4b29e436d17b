// Package jsonrecord reads and writes stored JSON records. It refuses one that a later version has written in a newer
// format. The format is the member "format", which the writer sets.
package jsonrecord

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// First is the format of a record without the member "format".
const First = 1

// ErrNewer is wrapped by the error for a record of a newer format.
var ErrNewer = errors.New("run the version that wrote it, or a later one")

// Store is the part of a control.Store that keeps records.
type Store interface {
	Get(ctx context.Context, key string) ([]byte, bool, error)
	Put(ctx context.Context, key string, value []byte) error
	List(ctx context.Context, prefix string, visit func(key string, value []byte) error) error
}

// Format returns the member "format" of a record, or 0. Its other members may have any type.
func Format(text []byte) int {
	var head struct {
		Format int `json:"format"`
	}
	if json.Unmarshal(text, &head) != nil {
		return 0
	}
	return head.Format
}

// Check refuses a format above newest. It is for records that are refused when they are used, not when they are read,
// and for those whose member has another name.
func Check(format, newest int) error {
	if format > newest {
		return fmt.Errorf("it has format %d, and this version reads up to %d: %w", format, newest, ErrNewer)
	}
	return nil
}

// Decode reads a record whose format is at most newest. After ErrNewer, into is unchanged.
func Decode(text []byte, newest int, into any) error {
	if err := Check(Format(text), newest); err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Read decodes the record of a key, and reports whether there is one. If not, into is unchanged.
func Read(ctx context.Context, store Store, key string, newest int, into any) (found bool, err error) {
	text, found, err := store.Get(ctx, key)
	if err == nil && found {
		err = Decode(text, newest, into)
	}
	if err != nil {
		return false, fmt.Errorf("read %s: %w", key, err)
	}
	return found, nil
}

// Each decodes the records under a prefix, in the order of their keys. name is a key without the prefix.
func Each[T any](ctx context.Context, store Store, prefix string, newest int, visit func(name string, record *T) error) error {
	return store.List(ctx, prefix, func(key string, text []byte) error {
		record := new(T)
		if err := Decode(text, newest, record); err != nil {
			return fmt.Errorf("read %s: %w", key, err)
		}
		return visit(strings.TrimPrefix(key, prefix), record)
	})
}

// Write stores a record under a key.
func Write(ctx context.Context, store Store, key string, record any) error {
	text, err := json.Marshal(record)
	if err == nil {
		err = store.Put(ctx, key, text)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", key, err)
	}
	return nil
}
