package gcs

import (
	"encoding/json"
	"net/http"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// decode reads the body of an error: JSON, or a text when an object is read or written.
func decode(e *rest.Error, header http.Header, body []byte) {
	var said struct {
		Error struct {
			Message string `json:"message"`
			Errors  []struct {
				Reason string `json:"reason"`
			} `json:"errors"`
		} `json:"error"`
	}
	if json.Unmarshal(body, &said) == nil {
		e.Message = said.Error.Message
		if len(said.Error.Errors) > 0 {
			e.Code = said.Error.Errors[0].Reason
		}
	} else {
		e.Message = string(body[:min(len(body), 1000)])
	}
	e.ID = header.Get("X-Guploader-Uploadid")
	switch e.Status {
	case http.StatusNotFound, http.StatusGone:
		e.Kind = blob.ErrNotFound
	case http.StatusPreconditionFailed:
		e.Kind = blob.ErrExists
	}
}
