package secret

import (
	"errors"
	"log/slog"
)

// This file keeps the texts of errors that may quote data out of the log, which an erasure cannot reach. The status and
// dead letters still have the whole texts.

type marked struct {
	error
	summary string
}

func (e marked) Unwrap() error { return e.error }

// HideFromLog returns an error with the same text and chain, for which the log has only a summary. An earlier mark in the chain
// provides the summary instead.
func HideFromLog(err error, summary string) error {
	if inner, ok := errors.AsType[marked](err); ok {
		summary = inner.summary
	}
	return marked{err, summary}
}

// ReplaceAttr replaces each marked error of a record by its summary. It is for slog.HandlerOptions.
func ReplaceAttr(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindAny {
		err, _ := a.Value.Any().(error)
		if m, ok := errors.AsType[marked](err); ok {
			return slog.String(a.Key, m.summary)
		}
	}
	return a
}
