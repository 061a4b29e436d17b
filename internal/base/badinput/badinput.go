// Package badinput marks the errors that the user can correct. Commands have an exit code of their own for them.
package badinput

// Error is an error that the user can correct: in the configuration, the views, the database, the sinks or the request.
type Error struct{ Err error }

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// Mark marks an error as one that the user can correct.
func Mark(err error) error { return &Error{err} }
