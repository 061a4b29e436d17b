package route

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/httpapi/access"
)

// Anyone can cause refusals, so their records are bounded in number and size.
const (
	refusalsPerSecond = 10
	refusalsBurst     = 100
	auditTextMax      = 512 // characters of a path, a name or a reason
)

// The phases of audit records.
const (
	phaseBegin   = "begin"
	phaseEnd     = "end"
	phaseRefused = "refused"
)

// auditLog writes the audit records of requests. It is safe for concurrent use.
type auditLog struct {
	log      *slog.Logger
	refusals *rate.Limiter
	omitted  atomic.Int64 // refusals omitted since the last recorded one
}

func newAuditLog(log *slog.Logger) *auditLog {
	return &auditLog{log: log, refusals: rate.NewLimiter(refusalsPerSecond, refusalsBurst)}
}

// isAudited reports whether calls that need these scopes are recorded.
func isAudited(scopes []access.Scope) bool {
	return slices.ContainsFunc(scopes, func(s access.Scope) bool {
		return s == access.Inspect || s == access.Operate || s == access.Erase || s == access.Admin
	})
}

// serve calls next and audits the request. If audited is false, only a refusal by next is recorded. A change or a
// stream also gets a record before it runs, because the process may end first.
func (a *auditLog) serve(w http.ResponseWriter, r *http.Request, audited bool, next http.Handler) {
	answer := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
	operation := r.Pattern // next may replace it
	if !audited {
		if next.ServeHTTP(answer, r); answer.status == http.StatusForbidden {
			a.refused(r, operation, answer.status, "refused by the route")
		}
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead || isStream(r) {
		a.write(r, operation, phaseBegin)
	}
	returned := false
	defer func() {
		if !returned && !answer.written {
			answer.status = http.StatusInternalServerError // the answer to a panic
		}
		a.write(r, operation, phaseEnd, slog.Int("status", answer.status))
	}()
	next.ServeHTTP(answer, r)
	returned = true
}

// refused records a refusal, unless there are too many. The next record counts the omitted refusals.
func (a *auditLog) refused(r *http.Request, operation string, status int, reason string) {
	if !a.refusals.Allow() {
		a.omitted.Add(1)
		return
	}
	more := []slog.Attr{slog.Int("status", status), auditText("reason", reason)}
	if n := a.omitted.Swap(0); n > 0 {
		more = append(more, slog.Int64("omitted", n))
	}
	a.write(r, operation, phaseRefused, more...)
}

func (a *auditLog) write(r *http.Request, operation, phase string, more ...slog.Attr) {
	attrs := []slog.Attr{slog.String("phase", phase)}
	if p := access.FromContext(r.Context()); p != nil {
		if attrs = append(attrs, auditText("principal", p.Name)); p.Issuer != "" {
			attrs = append(attrs, slog.String("issuer", p.Issuer))
		}
	}
	attrs = append(attrs, slog.String("address", r.RemoteAddr), auditText("operation", operation), auditText("path", r.URL.EscapedPath()))
	access.Audit(r.Context(), a.log, append(attrs, more...)...)
}

func auditText(key, text string) slog.Attr {
	return slog.String(key, fmt.Sprintf("%.*s", auditTextMax, text))
}
