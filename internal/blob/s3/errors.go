package s3

import (
	"encoding/xml"
	"net/http"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// isError reports whether the body of an answer is an error.
func isError(body []byte) bool {
	var root struct{ XMLName xml.Name }
	return xml.Unmarshal(body, &root) == nil && root.XMLName.Local == "Error"
}

// decode reads the body of an error. The answer to a HEAD request has none.
func decode(e *rest.Error, header http.Header, body []byte) {
	var said struct{ Code, Message, RequestId, Region string }
	if xml.Unmarshal(body, &said) == nil {
		e.Code, e.Message, e.ID = said.Code, said.Message, said.RequestId
	}
	if id := header.Get("X-Amz-Request-Id"); id != "" {
		e.ID = id
	}
	if region := header.Get("X-Amz-Bucket-Region"); region != "" && (e.Status/100 == 3 || e.Code == "AuthorizationHeaderMalformed") {
		e.Message += " The bucket is in region " + region + "."
	}
	switch e.Code {
	case "NoSuchKey", "NoSuchUpload", "NotFound":
		e.Kind = blob.ErrNotFound
	case "PreconditionFailed":
		e.Kind = blob.ErrExists
	case "NotImplemented":
		e.Kind = blob.ErrNotExclusive
	case "":
		switch e.Status {
		case http.StatusNotFound:
			e.Kind = blob.ErrNotFound
		case http.StatusPreconditionFailed:
			e.Kind = blob.ErrExists
		}
	case "InternalError", "SlowDown", "ServiceUnavailable", "RequestTimeout", "ConditionalRequestConflict", "OperationAborted":
		e.Passing = true
	}
}
