package httpapi

import "net/http"

// errorCode is the kind of a Problem. Clients compare its name, so a released name and its status never change. An error
// gets a code of its own if a client would act differently on it. docs/reference/errors.md explains each.
type errorCode struct {
	name   string
	status int
}

// errorCodes has all codes, in the order of their declarations.
var errorCodes []errorCode

func newCode(name string, status int) errorCode {
	code := errorCode{name, status}
	errorCodes = append(errorCodes, code)
	return code
}

// The general code of each status. These come first, because generalCode takes the first code with a status.
var (
	_                        = newCode("malformed_body", http.StatusBadRequest)
	codeUnauthenticated      = newCode("unauthenticated", http.StatusUnauthorized)
	codeForbidden            = newCode("forbidden", http.StatusForbidden)
	codeNotFound             = newCode("not_found", http.StatusNotFound)
	codeMethodNotAllowed     = newCode("method_not_allowed", http.StatusMethodNotAllowed)
	_                        = newCode("body_timeout", http.StatusRequestTimeout)
	codeConflict             = newCode("conflict", http.StatusConflict)
	codeHistoryUnavailable   = newCode("history_unavailable", http.StatusGone)
	_                        = newCode("body_too_large", http.StatusRequestEntityTooLarge)
	codeUnsupportedMediaType = newCode("unsupported_media_type", http.StatusUnsupportedMediaType)
	codeHostNotAllowed       = newCode("host_not_allowed", http.StatusMisdirectedRequest)
	codeInvalidRequest       = newCode("invalid_request", http.StatusUnprocessableEntity)
	codeRateLimited          = newCode("rate_limited", http.StatusTooManyRequests)
	codeClientGone           = newCode("client_gone", statusClientGone)
	codeInternalError        = newCode("internal_error", http.StatusInternalServerError)
	codeNotConfigured        = newCode("not_configured", http.StatusNotImplemented)
	_                        = newCode("outcome_unknown", http.StatusBadGateway)
	codeUnavailable          = newCode("unavailable", http.StatusServiceUnavailable)
	codeTimeout              = newCode("timeout", http.StatusGatewayTimeout)
)

// The specific codes.
var (
	codeMissingScope          = newCode("missing_scope", http.StatusForbidden)
	codeOriginNotAllowed      = newCode("origin_not_allowed", http.StatusForbidden)
	codeDocumentNotFound      = newCode("document_not_found", http.StatusNotFound)
	codeViewNotFound          = newCode("view_not_found", http.StatusNotFound)
	codeReadNotSupported      = newCode("read_not_supported", http.StatusNotFound)
	codeRouteNotFound         = newCode("route_not_found", http.StatusNotFound)
	codeJobNotFound           = newCode("job_not_found", http.StatusNotFound)
	codeTransactionRolledBack = newCode("transaction_rolled_back", http.StatusConflict)
	codeCursorOutdated        = newCode("cursor_outdated", http.StatusConflict)
	codeVersionConflict       = newCode("version_conflict", http.StatusConflict)
	codeLockHeld              = newCode("lock_held", http.StatusConflict)
	codeJobRunning            = newCode("job_running", http.StatusConflict)
	codeViewExists            = newCode("view_exists", http.StatusConflict)
	codeViewFrozen            = newCode("view_frozen", http.StatusConflict)
	codeTokenObsolete         = newCode("token_obsolete", http.StatusGone)
	codeCursorExpired         = newCode("cursor_expired", http.StatusGone)
	codeInvalidConfiguration  = newCode("invalid_configuration", http.StatusUnprocessableEntity)
	codeContractViolated      = newCode("contract_violated", http.StatusUnprocessableEntity)
	codeResultTooLarge        = newCode("result_too_large", http.StatusUnprocessableEntity)
	codeTooManyLiveQueries    = newCode("too_many_live_queries", http.StatusTooManyRequests)
	codeLiveQueryTooBroad     = newCode("live_query_too_broad", http.StatusTooManyRequests)
	codeViewBuilding          = newCode("view_building", http.StatusServiceUnavailable)
	codeViewFailed            = newCode("view_failed", http.StatusServiceUnavailable)
	codeViewWithheld          = newCode("view_withheld", http.StatusServiceUnavailable)
	codeDocumentFailed        = newCode("document_failed", http.StatusServiceUnavailable)
	codeSinkUnavailable       = newCode("sink_unavailable", http.StatusServiceUnavailable)
	codeEmbedderUnavailable   = newCode("embedder_unavailable", http.StatusServiceUnavailable)
	codeCredentialUnchecked   = newCode("credential_unchecked", http.StatusServiceUnavailable)
	codeOverloaded            = newCode("overloaded", http.StatusServiceUnavailable)
	codeNotReady              = newCode("not_ready", http.StatusServiceUnavailable)
	codeTokenNotReached       = newCode("token_not_reached", http.StatusGatewayTimeout)
	codeViewPaused            = newCode("view_paused", http.StatusGatewayTimeout)
)

// generalCode returns the code for an error that has only a status. A status that the API does not use gets the code
// name of its status class.
func generalCode(status int) errorCode {
	for _, code := range errorCodes {
		if code.status == status {
			return code
		}
	}
	if status < http.StatusInternalServerError {
		return errorCode{codeInvalidRequest.name, status}
	}
	return errorCode{codeInternalError.name, status}
}
