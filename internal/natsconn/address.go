package natsconn

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

// address is a list of URLs, separated by commas. A login and options apply to all servers, whichever URL has them.
type address struct {
	servers   []string // without options
	ownLogins bool     // the servers have different logins, which stay in their URLs and are not renewed
	login     credentials
	files     Files
	ignored   []string // why options have no effect
}

// credentials are a user with a password, or a token.
type credentials struct{ user, password, token string }

func credentialsOf(info *url.Userinfo) credentials {
	if password, ok := info.Password(); ok {
		return credentials{user: info.Username(), password: password}
	}
	return credentials{token: info.Username()}
}

// parseAddress reads an address. Its error contains no part of a login.
func parseAddress(text string) (a address, err error) {
	var anonymous, queries []string
	var logins []credentials
	scheme := "nats"
	for server := range strings.SplitSeq(text, ",") {
		server, query, _ := strings.Cut(strings.TrimSpace(server), "?")
		prefix, rest := "", server
		if before, after, ok := strings.Cut(server, "://"); ok {
			prefix, rest = before+"://", after
		}
		u, err := url.Parse("nats://" + rest)
		if err != nil {
			return address{}, errors.New("a server is not a URL such as nats://user:password@nats.example:4222")
		}
		if u.User != nil {
			logins = append(logins, credentialsOf(u.User))
		}
		if query != "" {
			queries = append(queries, query)
		}
		if prefix == "tls://" || prefix == "wss://" {
			scheme = "tls"
		}
		a.servers, anonymous = append(a.servers, server), append(anonymous, prefix+u.Host+u.EscapedPath())
	}
	if logins = slices.Compact(logins); len(logins) == 1 {
		a.servers, a.login = anonymous, logins[0]
	}
	a.ownLogins = len(logins) > 1
	var problems []string
	if a.ignored, problems = a.files.read(strings.Join(slices.Compact(queries), "&"), scheme, len(logins) > 0); len(problems) > 0 {
		return address{}, errors.New(strings.Join(problems, "; "))
	}
	return a, nil
}
