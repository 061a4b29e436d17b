// Package shared stores the configuration that all nodes of a cluster have in common.
//
// The Target has the tables, the views and their placement. A leader uses it instead of its own files, so a node with
// outdated files deletes nothing. The Digest identifies the other settings that must be equal on all nodes. Neither has
// a secret. When they change is left to package daemon.
package shared

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// Format is the newest stored form of Config that is read. It has the same members as firstFormat, which is written,
// because nodes of all releases read that.
const (
	firstFormat = 1
	Format      = 2
)

// The keys of the control store. The digest has its own, because a take-over can replace it.
const (
	keyTarget = "cluster/config/target"
	keyDigest = "cluster/config/digest"
)

// Config is the shared part of a configuration.
type Config struct {
	Target *Target `json:"target"`
	Digest Digest  `json:"digest"`
}

// Read returns the stored configuration. Its fields are nil before the first leader has started.
func Read(ctx context.Context, store control.Store) (c Config, err error) {
	if c.Target, err = ReadTarget(ctx, store); err != nil {
		return c, err
	}
	c.Digest, err = read[Digest](ctx, store, keyDigest)
	return c, err
}

// ReadTarget returns the stored target, or nil.
func ReadTarget(ctx context.Context, store control.Store) (*Target, error) {
	return read[*Target](ctx, store, keyTarget)
}

// Write stores the target and the digest together.
func (c Config) Write(ctx context.Context, store control.Store) error {
	if err := control.Apply(ctx, store, put(keyTarget, c.Target), c.Digest.Op()); err != nil {
		return fmt.Errorf("store the configuration of the cluster: %w", err)
	}
	return nil
}

// Op returns the change of the control store that stores the digest.
func (d Digest) Op() control.Op { return put(keyDigest, d) }

// Forget deletes the stored configuration. The next leader stores that of its files.
func Forget(ctx context.Context, store control.Store) error {
	if err := control.Apply(ctx, store, control.Op{Key: keyDigest, Delete: true}, control.Op{Key: keyTarget, Delete: true}); err != nil {
		return fmt.Errorf("delete the configuration of the cluster: %w", err)
	}
	return nil
}

// stored is the stored form of a target or a digest.
type stored[T any] struct {
	Format int `json:"format"`
	Value  T   `json:"value"`
}

func put[T *Target | Digest](key string, value T) control.Op {
	text, _ := json.Marshal(stored[T]{firstFormat, value}) // both types have only strings, integers and booleans
	return control.Op{Key: key, Value: text}
}

// FormatError means that a newer version has stored the configuration.
type FormatError struct{ error }

func read[T any](ctx context.Context, store control.Store, key string) (none T, err error) {
	var s stored[T]
	if _, err = jsonrecord.Read(ctx, store, key, Format, &s); errors.Is(err, jsonrecord.ErrNewer) {
		return none, &FormatError{err}
	} else if err != nil {
		return none, err
	}
	return s.Value, nil
}
