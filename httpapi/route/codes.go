package route

import "net/http"

// Code is the kind of a Problem. Clients compare its name, so a released name and its status never change. An error
// gets a code of its own if a client would act differently on it. docs/reference/errors.md explains each.
type Code struct {
	Name   string
	Status int
}

// Codes has all codes, in the order of their declarations.
var Codes []Code

func newCode(name string, status int) Code {
	code := Code{name, status}
	Codes = append(Codes, code)
	return code
}

// The general code of each status. These come first, because GeneralCode takes the first code with a status.
var (
	_                        = newCode("malformed_body", http.StatusBadRequest)
	codeUnauthenticated      = newCode("unauthenticated", http.StatusUnauthorized)
	CodeForbidden            = newCode("forbidden", http.StatusForbidden)
	CodeNotFound             = newCode("not_found", http.StatusNotFound)
	codeMethodNotAllowed     = newCode("method_not_allowed", http.StatusMethodNotAllowed)
	_                        = newCode("body_timeout", http.StatusRequestTimeout)
	CodeConflict             = newCode("conflict", http.StatusConflict)
	CodeHistoryUnavailable   = newCode("history_unavailable", http.StatusGone)
	_                        = newCode("body_too_large", http.StatusRequestEntityTooLarge)
	codeUnsupportedMediaType = newCode("unsupported_media_type", http.StatusUnsupportedMediaType)
	codeHostNotAllowed       = newCode("host_not_allowed", http.StatusMisdirectedRequest)
	CodeInvalidRequest       = newCode("invalid_request", http.StatusUnprocessableEntity)
	codeRateLimited          = newCode("rate_limited", http.StatusTooManyRequests)
	CodeClientGone           = newCode("client_gone", statusClientGone)
	CodeInternalError        = newCode("internal_error", http.StatusInternalServerError)
	CodeNotConfigured        = newCode("not_configured", http.StatusNotImplemented)
	_                        = newCode("outcome_unknown", http.StatusBadGateway)
	CodeUnavailable          = newCode("unavailable", http.StatusServiceUnavailable)
	CodeTimeout              = newCode("timeout", http.StatusGatewayTimeout)
)

// The specific codes.
var (
	CodeClaimsRequired        = newCode("claims_required", http.StatusForbidden)
	CodeMissingScope          = newCode("missing_scope", http.StatusForbidden)
	codeOriginNotAllowed      = newCode("origin_not_allowed", http.StatusForbidden)
	CodeDocumentNotFound      = newCode("document_not_found", http.StatusNotFound)
	CodeViewNotFound          = newCode("view_not_found", http.StatusNotFound)
	CodeReadNotSupported      = newCode("read_not_supported", http.StatusNotFound)
	codeRouteNotFound         = newCode("route_not_found", http.StatusNotFound)
	CodeJobNotFound           = newCode("job_not_found", http.StatusNotFound)
	CodeTransactionRolledBack = newCode("transaction_rolled_back", http.StatusConflict)
	CodeCursorOutdated        = newCode("cursor_outdated", http.StatusConflict)
	CodeVersionConflict       = newCode("version_conflict", http.StatusConflict)
	CodeLockHeld              = newCode("lock_held", http.StatusConflict)
	CodeJobRunning            = newCode("job_running", http.StatusConflict)
	CodeViewExists            = newCode("view_exists", http.StatusConflict)
	CodeViewFrozen            = newCode("view_frozen", http.StatusConflict)
	codeTokenObsolete         = newCode("token_obsolete", http.StatusGone)
	CodeCursorExpired         = newCode("cursor_expired", http.StatusGone)
	CodeInvalidConfiguration  = newCode("invalid_configuration", http.StatusUnprocessableEntity)
	CodeContractViolated      = newCode("contract_violated", http.StatusUnprocessableEntity)
	CodeResultTooLarge        = newCode("result_too_large", http.StatusUnprocessableEntity)
	CodeTooManyLiveQueries    = newCode("too_many_live_queries", http.StatusTooManyRequests)
	CodeLiveQueryTooBroad     = newCode("live_query_too_broad", http.StatusTooManyRequests)
	CodeViewBuilding          = newCode("view_building", http.StatusServiceUnavailable)
	CodeViewFailed            = newCode("view_failed", http.StatusServiceUnavailable)
	CodeViewWithheld          = newCode("view_withheld", http.StatusServiceUnavailable)
	CodeDocumentFailed        = newCode("document_failed", http.StatusServiceUnavailable)
	CodeSinkUnavailable       = newCode("sink_unavailable", http.StatusServiceUnavailable)
	CodeEmbedderUnavailable   = newCode("embedder_unavailable", http.StatusServiceUnavailable)
	codeCredentialUnchecked   = newCode("credential_unchecked", http.StatusServiceUnavailable)
	CodeOverloaded            = newCode("overloaded", http.StatusServiceUnavailable)
	CodeNotReady              = newCode("not_ready", http.StatusServiceUnavailable)
	CodeTokenNotReached       = newCode("token_not_reached", http.StatusGatewayTimeout)
	CodeViewPaused            = newCode("view_paused", http.StatusGatewayTimeout)
)

// GeneralCode returns the code for an error that has only a status. A status that the API does not use gets the code
// name of its status class.
func GeneralCode(status int) Code {
	for _, code := range Codes {
		if code.Status == status {
			return code
		}
	}
	if status < http.StatusInternalServerError {
		return Code{CodeInvalidRequest.Name, status}
	}
	return Code{CodeInternalError.Name, status}
}
