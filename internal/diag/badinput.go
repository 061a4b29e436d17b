package diag

// This file marks the errors that the user can correct. Commands have an exit code of their own for them.

// InputError is an error that the user can correct: in the configuration, the views, the database, the sinks or the request.
type InputError struct{ Err error }

func (e *InputError) Error() string { return e.Err.Error() }

func (e *InputError) Unwrap() error { return e.Err }

// BadInput marks an error as one that the user can correct.
func BadInput(err error) error { return &InputError{err} }
