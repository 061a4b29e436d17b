package secret

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// This file checks the URLs and connection strings of services, and shows them without their secrets. If a password is
// not percent-escaped, parsers find the wrong end of the host. They then take a piece of the password for a host, a
// port or a path, and would look it up and print it. Check finds such text before any connection is made, and its
// errors contain nothing of it.

// errUnescaped reports a URL whose parts are ambiguous.
var errUnescaped = errors.New("not a valid URL: in its user name and password, special characters must be percent-escaped: " +
	"@ as %40, / as %2F, # as %23, ? as %3F, : as %3A, % as %25, a comma as %2C, a blank as %20")

// errKeywords reports a connection string in which libpq would divide a value at a blank.
var errKeywords = errors.New(`not a valid connection string: values with blanks must be in single quotes, as in password='two words', ` +
	`and \ and ' in them are written \\ and \'`)

// CheckURLs checks that the special characters in text are escaped, so that no part of a password is read as something
// else. Text is a URL, a list of URLs separated by commas, or a connection string of keywords ("host=db user=app").
// Other text passes. The error explains the correct form and never quotes the text, which may contain a password.
func CheckURLs(text string) error {
	if !strings.Contains(text, "://") {
		if strings.Contains(text, "=") {
			return checkKeywords(text)
		}
		return nil // the function that reads it reports what is wrong
	}
	for _, one := range SplitURLs(text) {
		if !isUnambiguous(one) {
			return errUnescaped
		}
	}
	return nil
}

// nextURL matches the beginning of the next URL in a list. The hosts of one URL are also separated by commas.
var nextURL = regexp.MustCompile(`,\s*[a-z][a-z0-9+.-]*://`)

// SplitURLs returns the URLs of a list that is separated by commas.
func SplitURLs(text string) []string {
	var list []string
	start := 0
	for _, at := range nextURL.FindAllStringIndex(text, -1) {
		list = append(list, strings.TrimSpace(text[start:at[0]]))
		start = at[0] + 1
	}
	return append(list, strings.TrimSpace(text[start:]))
}

// isUnambiguous reports whether a parser finds the parts of a URL where its author meant them.
func isUnambiguous(text string) bool {
	u, err := parse(text)
	if err != nil || strings.Contains(text, "#") {
		return false
	}
	scheme, rest, _ := strings.Cut(text, "://")
	authority, tail := cutAny(rest, "/?")
	path, query, _ := strings.Cut(tail, "?")
	if strings.Contains(path, "@") {
		return false
	}
	if user, _, ok := strings.Cut(authority, "@"); ok && isNATS(scheme) && strings.Contains(user, ",") {
		return false // its client separates servers at each comma
	}
	if isPostgres(scheme) && (strings.Count(authority, "@") > 1 || path == "" && strings.Contains(query, "@")) {
		return false // libpq and pgx end the password at the first @ before a slash, also in a query
	}
	// In "user:12?34@host", the query is the rest of a password, unless a parameter may have such a value.
	if name, _, _ := strings.Cut(query, "="); strings.Contains(name, "@") {
		return false
	}
	if strings.Contains(authority, "@") || !strings.Contains(query, "@") {
		return true
	}
	return path != "" || u.Query().Has("user") || u.Query().Has("password")
}

// severalHosts matches a list of hosts with ports. net/url takes it for one host with a wrong port.
var severalHosts = regexp.MustCompile(`^[^,@/?]+(:[0-9]+)?(,[^,@/?]+(:[0-9]+)?)+$`)

// parse is url.Parse, and also accepts several hosts, as libpq and NATS do.
func parse(text string) (*url.URL, error) {
	scheme, rest, _ := strings.Cut(text, "://")
	authority, tail := cutAny(rest, "/?#")
	at := strings.LastIndexByte(authority, '@')
	if hosts := authority[at+1:]; severalHosts.MatchString(hosts) {
		for host := range strings.SplitSeq(hosts, ",") {
			if _, err := url.Parse(scheme + "://" + host); err != nil {
				return nil, err
			}
		}
		text = scheme + "://" + authority[:at+1] + "host" + tail
	}
	return url.Parse(text)
}

// cutAny cuts s before the first of chars.
func cutAny(s, chars string) (before, from string) {
	if i := strings.IndexAny(s, chars); i >= 0 {
		return s[:i], s[i:]
	}
	return s, ""
}

// checkKeywords returns an error if a keyword contains a blank. The text before the blank belongs to a value then.
func checkKeywords(text string) error {
	for rest := strings.TrimSpace(text); rest != ""; {
		keyword, value, ok := strings.Cut(rest, "=")
		if keyword = strings.TrimSpace(keyword); !ok || keyword == "" || strings.ContainsAny(keyword, " \t\r\n'\\") {
			return errKeywords
		}
		end, ok := valueEnd(strings.TrimLeft(value, " \t\r\n"))
		if !ok {
			return errKeywords
		}
		rest = strings.TrimSpace(end)
	}
	return nil
}

// valueEnd returns the text after the value at the start of s. It returns false if the value's quote is not closed.
func valueEnd(s string) (rest string, ok bool) {
	quoted := strings.HasPrefix(s, "'")
	if quoted {
		s = s[1:]
	}
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '\\':
			i++
		case quoted && s[i] == '\'':
			return s[i+1:], true
		case !quoted && strings.IndexByte(" \t\r\n", s[i]) >= 0:
			return s[i:], true
		}
	}
	return "", !quoted
}

// hidden replaces a secret.
const hidden = "****"

// MaskURLs returns the URLs of text with their secrets hidden: passwords, tokens, and parameters that contain them. If the
// text is not a URL, or its parts are ambiguous, all of it is hidden.
func MaskURLs(text string) string {
	if text == "" {
		return ""
	}
	list := SplitURLs(text)
	for i, one := range list {
		if list[i] = maskOne(one); list[i] == hidden {
			return hidden
		}
	}
	return strings.Join(list, ",")
}

// MaskEndpoint returns only the scheme and host of an HTTP endpoint, such as a webhook. Services put secrets into its
// user, its path or its query, under any name. Asterisks stand for a path or a query.
func MaskEndpoint(text string) string {
	if text == "" {
		return ""
	}
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok || !isUnambiguous(text) {
		return hidden
	}
	authority, tail := cutAny(rest, "/?")
	if tail != "" && tail != "/" {
		tail = "/" + hidden
	}
	return scheme + "://" + authority[strings.LastIndexByte(authority, '@')+1:] + tail
}

// maskOne is MaskURLs for one URL.
func maskOne(text string) string {
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok || !isUnambiguous(text) {
		return hidden
	}
	authority, tail := cutAny(rest, "/?")
	if at := strings.LastIndexByte(authority, '@'); at >= 0 {
		user, _, hasPassword := strings.Cut(authority[:at], ":")
		switch {
		case hasPassword:
			authority = user + ":" + hidden + authority[at:]
		case hasToken(scheme, user):
			authority = hidden + authority[at:]
		}
	}
	path, query, hasQuery := strings.Cut(tail, "?")
	if !hasQuery {
		return scheme + "://" + authority + path
	}
	return scheme + "://" + authority + path + "?" + maskQuery(query)
}

// secretParameter matches the names of parameters that contain a secret.
var secretParameter = regexp.MustCompile(`(?i)pass|secret|token|key`)

// publicParameter matches the exceptions: parameters that name a file or a key of KMS, or a URL without a user and a query.
var publicParameter = regexp.MustCompile(`(?i)^(sslkey=|kmskeyid=|key_file=|token_file=|token_url=[^@?%]*$)`)

func maskQuery(query string) string {
	parameters := strings.Split(query, "&")
	for i, p := range parameters {
		if name, _, ok := strings.Cut(p, "="); ok && secretParameter.MatchString(name) && !publicParameter.MatchString(p) {
			parameters[i] = name + "=" + hidden
		}
	}
	return strings.Join(parameters, "&")
}

// InURL reports whether the text contains a password or a token.
func InURL(text string) bool {
	if !strings.Contains(text, "://") {
		return keywordPassword.MatchString(text)
	}
	return MaskURLs(text) != text
}

// keywordPassword matches a password in a connection string of keywords.
var keywordPassword = regexp.MustCompile(`(?i)(^|\s)(ssl)?password\s*=`)

// hasToken reports whether the user of a URL without a password is a secret. NATS uses it as a token.
func hasToken(scheme, user string) bool { return user != "" && isNATS(scheme) }

func isPostgres(scheme string) bool { return scheme == "postgres" || scheme == "postgresql" }

func isNATS(scheme string) bool { return slices.Contains([]string{"nats", "tls", "ws", "wss"}, scheme) }
