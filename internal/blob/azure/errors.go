package azure

import (
	"bytes"
	"encoding/xml"
	"net/http"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// decode reads the body of an error. The answer to a HEAD request has none, but the header has the code.
func decode(e *rest.Error, header http.Header, body []byte) {
	var said struct{ Code, Message string }
	if xml.Unmarshal(bytes.TrimPrefix(body, []byte("\xef\xbb\xbf")), &said) == nil {
		e.Code, e.Message = said.Code, said.Message
	}
	if code := header.Get("X-Ms-Error-Code"); code != "" {
		e.Code = code
	}
	e.ID = header.Get("X-Ms-Request-Id")
	switch {
	case e.Code == "BlobNotFound", e.Code == "" && e.Status == http.StatusNotFound:
		e.Kind = blob.ErrNotFound
	case e.Code == "BlobAlreadyExists", e.Code == "ConditionNotMet", e.Code == "TargetConditionNotMet", e.Code == "" && e.Status == http.StatusPreconditionFailed:
		e.Kind = blob.ErrExists
	}
}
