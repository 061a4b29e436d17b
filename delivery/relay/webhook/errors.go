package webhook

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// marked is an error with one of the errors of package relay in its chain, but not in its text.
type marked struct{ err, mark error }

func (e marked) Error() string   { return e.err.Error() }
func (e marked) Unwrap() []error { return []error{e.err, e.mark} }

// refusal returns the error that an answer means, or nil.
func (t *target) refusal(status int, header http.Header, body []byte) error {
	if status/100 == 2 {
		return nil
	}
	var answer error = &outgoing.StatusError{Request: t.name, Status: status, Message: t.message(body)}
	hint := advice(status, header)
	if status == http.StatusGone {
		return sink.Fatalf(hint, "%w", answer)
	}
	if hint != "" {
		answer = fmt.Errorf("%w; %s", answer, hint)
	}
	unavailable := unavailable(status)
	if status/100 == 4 && !unavailable && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests {
		return sink.Permanentf("%w", answer)
	}
	wait := backoff.RetryAfter(header, time.Now(), retryAfterMax)
	switch t.pause(wait); {
	case wait > 0, status == http.StatusTooManyRequests:
		return marked{answer, relay.ErrBusy}
	case unavailable:
		return marked{answer, relay.ErrUnavailable}
	}
	return answer
}

// unavailable reports whether a status usually concerns the receiver, or a proxy before it, and not the message.
func unavailable(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed,
		http.StatusProxyAuthRequired, http.StatusTooEarly, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return status/100 == 3
}

// advice returns what a person can do about a status that stays, or "".
func advice(status int, header http.Header) string {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired:
		return "check secret, secret_headers, and the user and password in the URL"
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return "check the path of the URL"
	case http.StatusGone:
		return "the receiver wants no more events: remove this relay, or ask its operator for another URL"
	case http.StatusPaymentRequired:
		return "ask the receiver's operator"
	case http.StatusRequestHeaderFieldsTooLarge:
		return "with mode: structured, the event's metadata is in the body"
	}
	if status/100 == 3 {
		return "redirects are not followed: write the new address in the URL" + redirectHost(header)
	}
	return ""
}

// redirectHost names the host that a redirect leads to. Its path may be secret.
func redirectHost(header http.Header) string {
	to, err := url.Parse(header.Get("Location"))
	if err != nil || to.Host == "" {
		return ""
	}
	return " (" + to.Scheme + "://" + to.Host + "/…)"
}

// messageLength is the largest number of characters that errors show of an answer.
const messageLength = 300

// message returns the beginning of an answer's body, without secrets.
func (t *target) message(body []byte) string {
	text := strings.Join(strings.Fields(t.hide.Replace(strings.ToValidUTF8(string(body), "�"))), " ")
	if characters := []rune(text); len(characters) > messageLength {
		text = string(characters[:messageLength]) + "…"
	}
	return text
}

// hider replaces secret headers, and the parts of a URL that may be secret. Many servers repeat them in their errors.
func hider(u *url.URL, headers map[string]string) *strings.Replacer {
	secrets := []string{u.RequestURI(), u.EscapedPath(), u.Path, u.RawQuery}
	for _, value := range headers {
		secrets = append(append(secrets, value), strings.Fields(value)...) // also a token without its scheme
	}
	for _, values := range u.Query() {
		secrets = append(secrets, values...)
	}
	if password, ok := u.User.Password(); ok {
		secrets = append(secrets, password, base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password)))
	}
	slices.SortStableFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may begin with another
	var pairs []string
	for _, secret := range secrets {
		if len(secret) >= 4 { // shorter ones are in any text
			pairs = append(pairs, secret, "****")
		}
	}
	return strings.NewReplacer(pairs...)
}
