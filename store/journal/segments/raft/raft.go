// Package raft declares the names that raft-wal takes from github.com/hashicorp/raft. The program's go.mod puts it in
// place of that module, which has a whole consensus protocol and imports package testing.
//
// raft-wal encodes a Log itself, so this package decides no stored byte.
package raft

import (
	"errors"
	"time"
)

// Log is an entry of a log.
type Log struct {
	Index      uint64
	Term       uint64
	Type       LogType
	Data       []byte
	Extensions []byte
	AppendedAt time.Time
}

// LogType is the kind of an entry.
type LogType uint8

// ErrLogNotFound means that a log has no entry with an index.
var ErrLogNotFound = errors.New("log not found")

// raft-wal asserts that it implements these interfaces. Nothing calls it through them, so they need no methods.
type (
	LogStore          any
	MonotonicLogStore any
	StableStore       any
)
