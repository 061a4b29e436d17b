package secret

import "regexp"

var (
	secretHeaderName = regexp.MustCompile(`(?i)authorization|cookie|token|key|secret|password`)
	onlyExpression   = regexp.MustCompile(`^\{[^{}]*\}$`)
)

// IsSecretHeader reports whether a configured header probably has a secret. A value that is only an expression in braces
// has none, because it comes from the event.
func IsSecretHeader(name, value string) bool {
	return value != "" && secretHeaderName.MatchString(name) && !onlyExpression.MatchString(value)
}
