package nats

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/secret"
)

// parse returns the URLs of the servers, separated by commas, the subject and the options. Its error names all problems,
// and contains no part of the credentials.
func parse(address relay.Address) (servers, subject string, options natsconn.Files, err error) {
	var problems []string
	if err := secret.CheckURLs(address.URL); err != nil {
		problems = append(problems, err.Error())
	} else {
		servers, subject, problems = split(address.URL, &options)
	}
	if address.Secret != "" || address.Endpoint != "" {
		problems = append(problems, "credentials and servers are part of the URL: a secret and an endpoint are not used")
	}
	if len(problems) > 0 {
		return "", "", natsconn.Files{}, errors.New("nats: " + strings.Join(problems, "; ") + ": write a URL such as nats://user:password@nats.example:4222/orders.placed")
	}
	return servers, subject, options, nil
}

func split(text string, options *natsconn.Files) (servers, subject string, problems []string) {
	scheme, rest, _ := strings.Cut(text, "://")
	if scheme != "nats" && scheme != "tls" {
		problems = append(problems, "the URL does not begin with nats:// or tls://")
	}
	rest, query, _ := strings.Cut(rest, "?")
	authority, path, _ := strings.Cut(rest, "/")
	at := strings.LastIndexByte(authority, '@') + 1
	problems = append(problems, options.Read(query, scheme, at > 0)...)
	var list []string
	for host := range strings.SplitSeq(authority[at:], ",") {
		u, err := url.Parse("nats://" + host)
		if err != nil || u.Hostname() == "" || !isPort(u.Port()) {
			problems = append(problems, "a server is not host:port")
			break
		}
		list = append(list, scheme+"://"+authority[:at]+host) // each needs the credentials
	}
	subject, err := url.PathUnescape(path)
	if err != nil || subject != "" && escape(subject) != subject {
		problems = append(problems, "the subject has blanks, * or >")
	} else if problem := wrongSubject(subject); subject != "" && problem != "" {
		problems = append(problems, problem)
	}
	return strings.Join(list, ","), subject, problems
}

// isPort reports whether the text is a port, or "" for the default.
func isPort(text string) bool {
	port, err := strconv.ParseUint(text, 10, 16)
	return text == "" || err == nil && port > 0
}

// subjectMax is the largest length of a subject. The server closes the connection if a subject and the rest of its line
// have more than 4096 bytes.
const subjectMax = 2000

// wrongSubject returns why nothing can be published to a subject, or "".
func wrongSubject(subject string) string {
	switch {
	case len(subject) > subjectMax:
		return "the subject has " + strconv.Itoa(len(subject)) + " bytes, and the limit is " + strconv.Itoa(subjectMax)
	case strings.HasPrefix(subject, "$"):
		return "the subject begins with $, as those of the server do"
	case slices.Contains(strings.Split(subject, "."), ""):
		return "a part of the subject is empty"
	}
	return ""
}

// escape percent-encodes the characters that a subject cannot have, and the wildcards of subscriptions.
func escape(topic string) string {
	var b strings.Builder
	for i := range len(topic) {
		if c := topic[i]; c <= ' ' || c == 0x7f || c == '*' || c == '>' {
			b.WriteString("%" + strings.ToUpper(strconv.FormatUint(0x100|uint64(c), 16)[1:]))
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}
