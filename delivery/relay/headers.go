package relay

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
)

const (
	// maxHeaders is how many headers a relay can add to a message.
	maxHeaders = 32
	// NoHeaders is Capabilities.MaxHeaders of a target whose messages have no headers.
	NoHeaders = -1
)

var (
	// headerName matches the names that every target accepts.
	headerName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,63}$`)
	// reservedHeader matches the names that relays set themselves, or that control a protocol.
	reservedHeader = regexp.MustCompile(`(?i)^((ce[-_]|cloudevents_|content-|webhook-|nats-|goog).*|` +
		`id|type|subject|key|body|cc|bcc|host|connection|expect|te|trailer|transfer-encoding|upgrade)$`)
)

// headerRule computes a header from an event.
type headerRule struct {
	name  string
	value *template
}

// compileHeaders compiles templates by the names of their headers. Its error has every problem.
func compileHeaders(templates map[string]string) (rules []headerRule, err error) {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		if err := CheckHeaderName(name); err != nil {
			errs = append(errs, fmt.Errorf("headers: %w", err))
		}
		value, err := parseTemplate(templates[name], "headers."+name)
		rules, errs = append(rules, headerRule{name, value}), append(errs, err)
	}
	return rules, errors.Join(errs...)
}

// CheckHeaderName returns an error if a header with this name cannot be configured.
func CheckHeaderName(name string) error {
	switch {
	case !headerName.MatchString(name):
		return fmt.Errorf("%q is not a name; want a letter, then at most 63 letters, digits, - and _", name)
	case reservedHeader.MatchString(name):
		return fmt.Errorf("%s is reserved; use another name, such as x-%s", name, name)
	}
	return nil
}

// CheckHeaders returns an error if the target cannot send a number of configured headers.
func (c Capabilities) CheckHeaders(configured int) error {
	switch limit := cmp.Or(c.MaxHeaders, maxHeaders); {
	case configured == 0 || configured <= limit:
		return nil
	case limit == NoHeaders:
		return errors.New("to.headers: messages of this target have no headers; remove the setting")
	default:
		return fmt.Errorf("to.headers: there are %d, and this target takes at most %d", configured, limit)
	}
}

// appendHeaders appends the configured headers. It omits one that is empty or names a field that the event lacks.
// If others cannot be computed, it appends the rest and returns the first error.
func (r *Route) appendHeaders(dst []Header, v *variables, b Binding) (_ []Header, failure error) {
	for _, rule := range r.headers {
		value, err := rule.value.string(v)
		if err != nil && !errors.Is(err, errNoField) {
			failure = cmp.Or(failure, fmt.Errorf("header %s: %w", rule.name, err))
		}
		if b.Escape { // only the attributes of CloudEvents must not have spaces
			value = strings.ReplaceAll(event.EscapeHeader(value), "%20", " ")
		}
		if value != "" {
			dst = append(dst, Header{rule.name, value})
		}
	}
	return dst, failure
}
