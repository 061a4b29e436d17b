package outgoing

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/secret"
)

// Login records the secrets of one request, so that they can be read again if the service refuses them. The zero value
// is ready for Send.
//
// Text, Header, URL and NodeURL take the configured text of a setting, and its renewable value, which may be nil. They
// return the configured text if the value is nil or unusable.
type Login struct {
	used     []usedSecret
	repeated bool
	refused  bool
	problem  error // why a secret could not be renewed
}

type usedSecret struct {
	value *secret.Value
	text  string
}

// Send calls attempt, which must build a request with the secrets that l returns, and send it. After the status 401 or
// 403, Send reads these secrets again. If one has changed, it calls attempt once more.
func (l *Login) Send(attempt func() (*http.Response, error)) (*http.Response, error) {
	for {
		answer, err := attempt()
		l.refused = err == nil && (answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden)
		if !l.refused || l.repeated {
			return answer, err
		}
		changed, problem := l.renew()
		if !changed {
			l.problem = cmp.Or(problem, l.problem)
			return answer, nil
		}
		answer.Body.Close()
		*l = Login{repeated: true, problem: problem}
	}
}

// renew reads all used secrets again. It reports whether one has changed, and returns the first error.
func (l *Login) renew() (changed bool, first error) {
	for _, s := range l.used {
		differs, err := s.value.Renew(s.text)
		changed, first = changed || differs, cmp.Or(first, err)
	}
	return changed, first
}

// Repeated reports whether Send has begun the second attempt.
func (l *Login) Repeated() bool { return l.repeated }

// Refused reports whether the last attempt was answered with 401 or 403.
func (l *Login) Refused() bool { return l.refused }

// Text returns the present text of a secret.
func (l *Login) Text(configured string, v *secret.Value) string {
	if v == nil {
		return configured
	}
	text := v.Text()
	l.used = append(l.used, usedSecret{v, text})
	return text
}

// Header is Text for the value of a header. It returns no renewed text that the transport would reject: without an
// answer, the secret would never be read again.
func (l *Login) Header(configured string, v *secret.Value) string {
	text := l.Text(configured, v)
	if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }) {
		l.problem = errors.New("the new secret is not used, because it has a line break or another control character")
		return configured
	}
	return text
}

// SetHeaders sets the configured headers, with the present values of those that are renewable.
func (l *Login) SetHeaders(h http.Header, configured map[string]string, renewable map[string]*secret.Value) {
	for name, text := range configured {
		h.Set(name, text)
	}
	for name, v := range renewable {
		h.Set(name, l.Header(h.Get(name), v))
	}
}

// URL returns the configured URL with the user and the password of the renewed one. If the configured URL has a query,
// which may contain a key, that is replaced too. A URL with another scheme, host or path is unusable.
func (l *Login) URL(configured string, v *secret.Value) string {
	return l.withLogin(configured, []string{l.Text(configured, v)})
}

// NodeURL is URL for a value that has the URLs of several nodes, separated by commas.
func (l *Login) NodeURL(configured string, v *secret.Value) string {
	return l.withLogin(configured, secret.SplitURLs(l.Text(configured, v)))
}

func (l *Login) withLogin(configured string, renewed []string) string {
	if renewed[0] == configured {
		return configured
	}
	u, err := url.Parse(configured)
	if err != nil {
		return configured // the request reports it
	}
	for _, text := range renewed {
		other, err := url.Parse(text)
		if err != nil || other.Scheme != u.Scheme || other.Host != u.Host {
			continue
		}
		// A single URL without a path may have been given a default path.
		if path := strings.TrimRight(other.Path, "/"); path == strings.TrimRight(u.Path, "/") || path == "" && len(renewed) == 1 {
			if u.User = other.User; u.RawQuery != "" {
				u.RawQuery = other.RawQuery
			}
			return u.String()
		}
	}
	l.problem = errors.New("the new URL is not used, because another address needs apply or a restart")
	return configured
}

// Explain takes the error that describes the answer of Send. For a refused login, it adds why a secret could not be
// renewed. A projector that the result stops runs again when one of the secrets changes.
func (l *Login) Explain(err error) error {
	if !l.refused {
		return err
	}
	if l.problem != nil {
		err = fmt.Errorf("%w; %w", err, l.problem)
	}
	renewed := slices.ContainsFunc(l.used, func(s usedSecret) bool { return s.text != s.value.First() })
	return secret.UntilChanged(err, renewed, func() bool {
		changed, _ := l.renew() // an unreadable file corrects nothing
		return changed
	})
}
