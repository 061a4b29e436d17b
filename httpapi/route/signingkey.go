package route

import (
	"net/http"

	"github.com/lanternist/lanternist/httpapi/access"
)

// An issuer removes a signing key without notice, and its keys are fetched only when a token is verified. So a request
// that stays open verifies its JWT again.

// verifiedWriter verifies the JWT of a read again when its answer begins, because the read may have waited. If the JWT
// is no longer valid, it sends the refusal in place of the answer.
type verifiedWriter struct {
	http.ResponseWriter
	gate    *Gate
	request *http.Request
	header  []headerField // as it was before the handler; a map would cost more
	begun   bool
	refused bool
}

type headerField struct {
	name   string
	values []string
}

func (w *verifiedWriter) WriteHeader(status int) {
	if w.begun {
		return
	}
	w.begun = true
	ctx, cfg := w.request.Context(), w.gate.cfg
	_, err := cfg.Authenticate(ctx, CredentialOf(w.request))
	if err == nil {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	w.refused = true
	clear(w.Header())
	for _, field := range w.header {
		w.Header()[field.name] = field.values
	}
	w.gate.refuse(w.ResponseWriter, w.request, cfg.Unauthenticated(err), err.Error())
}

func (w *verifiedWriter) Write(data []byte) (int, error) {
	if w.WriteHeader(http.StatusOK); w.refused {
		return len(data), nil
	}
	return w.ResponseWriter.Write(data)
}

// Unwrap is for http.ResponseController.
func (w *verifiedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// verifying returns the writer for the answer to a principal.
func (g *Gate) verifying(w http.ResponseWriter, r *http.Request, p *access.Principal) http.ResponseWriter {
	if p.Issuer == "" || isLive(r) {
		return w
	}
	header := make([]headerField, 0, len(w.Header()))
	for name, values := range w.Header() {
		header = append(header, headerField{name, values})
	}
	return &verifiedWriter{ResponseWriter: w, gate: g, request: r, header: header}
}
