package sink

import (
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views"
)

// ErrorClass determines what a runner does about an error. Only Class decides it.
type ErrorClass uint8

// The classes of errors.
const (
	// Transient errors are temporary: the sink is down, slow or full. The runner repeats the operation with backoff
	// until it succeeds, and processes nothing later until then.
	Transient ErrorClass = iota
	// Permanent errors concern one document, which the sink or the view can never accept. After Config.MaxAttempts the
	// document is parked as a dead letter.
	Permanent
	// Fatal errors concern the whole projector and last until an operator acts: a wrong password, a missing privilege,
	// an index that another program deleted. The runner stops with the error; other runners continue.
	Fatal
)

// String returns the name used in dead letters, metrics and logs.
func (c ErrorClass) String() string {
	switch c {
	case Transient:
		return "transient"
	case Permanent:
		return "permanent"
	case Fatal:
		return "fatal"
	}
	return fmt.Sprintf("class %d", uint8(c))
}

// ErrOthersTaken in the chain of a failure means that the sink had no room for this document, but accepts others. So it
// does not open the sink's circuit.
var ErrOthersTaken = errors.New("others are taken")

// ErrBlocked in the chain of a failure means that another client of the sink holds a lock that the operation needs. The
// operation has changed nothing, and the error names the client. The sink is healthy, so its circuit stays closed.
var ErrBlocked = errors.New("blocked by another transaction")

// classified is an error with its class, and a hint on how to fix it.
type classified struct {
	class ErrorClass
	hint  string
	err   error
}

func (e *classified) Error() string { return e.err.Error() }
func (e *classified) Unwrap() error { return e.err }

// Permanentf makes a permanent error. The format is that of fmt.Errorf, %w included.
func Permanentf(format string, args ...any) error {
	return &classified{class: Permanent, err: fmt.Errorf(format, args...)}
}

// Fatalf makes a fatal error with a hint: what a person can do about it, in one sentence, or "". The format is that of
// fmt.Errorf, %w included.
func Fatalf(hint, format string, args ...any) error {
	return &classified{class: Fatal, hint: hint, err: fmt.Errorf(format, args...)}
}

// Class returns the class of an error: that of the outermost Permanentf or Fatalf in its chain. Without one, the error
// is permanent if views could not compose a document. Every other error is transient, because repeating an operation
// loses nothing.
//
// Errors of a context are transient, too, because they can come from the sink's own deadline. Callers must first check
// whether their own context is done. If it is, the error is not a failure of the sink, and has no class.
//
// An error that wraps journal.ErrFenced is always fatal: another process has replaced this one.
func Class(err error) ErrorClass {
	if errors.Is(err, journal.ErrFenced) {
		return Fatal
	}
	if c, ok := errors.AsType[*classified](err); ok {
		return c.class
	}
	if errors.Is(err, views.ErrEvaluate) || errors.Is(err, views.ErrTooLarge) {
		return Permanent
	}
	return Transient
}

// Hint returns what a person can do about a fatal error, or "".
func Hint(err error) string {
	if c, ok := errors.AsType[*classified](err); ok {
		return c.hint
	}
	return ""
}
