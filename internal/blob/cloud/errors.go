package cloud

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"regexp"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// requestError has the text of a library's error, but does not wrap it. That error may wrap io.EOF after a broken
// connection, which callers would take for the end of a list.
type requestError struct {
	text string
	kind error // the sentinel that callers test for; may be nil
}

func (e *requestError) Error() string { return e.text }

func (e *requestError) Unwrap() error { return e.kind }

// omitted matches gocloud's own code of an error, and the query of a URL, which may have a signature.
var omitted = regexp.MustCompile(`^blob .*?\(code=\w+\): |\?[^\s"]+`)

// failure returns the error of an operation on a key, or nil. It ignores gocloud's codes, because their "not found"
// includes a missing bucket, a 403 of Google and an unknown host of Azure.
func (s *store) failure(operation, key string, err error) error {
	if err == nil {
		return nil
	}
	request := operation + " " + s.name + key
	if refusal := cmp.Or(s3Refusal(err), googleRefusal(err), azureRefusal(err)); refusal != nil {
		refusal.Request = request
		return &requestError{refusal.Error(), kindOf(refusal)}
	}
	failed := &requestError{text: request + ": " + omitted.ReplaceAllString(err.Error(), "")}
	for _, kind := range []error{context.Canceled, context.DeadlineExceeded, outgoing.ErrSilent} {
		if errors.Is(err, kind) {
			failed.kind = kind
		}
	}
	return failed
}

// kindOf returns the error of package blob that a refusal means, or nil.
func kindOf(refusal *outgoing.StatusError) error {
	switch {
	case refusal.Status == http.StatusNotFound && refusal.Code != "NoSuchBucket" && refusal.Code != "ContainerNotFound":
		return blob.ErrNotFound
	case refusal.Status == http.StatusPreconditionFailed, refusal.Code == "BlobAlreadyExists":
		return blob.ErrExists
	case refusal.Code == "NotImplemented":
		return blob.ErrNotExclusive
	case refusal.Status == http.StatusForbidden:
		return blob.ErrForbidden
	}
	return nil
}
