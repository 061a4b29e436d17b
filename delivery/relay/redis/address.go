package redis

import (
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/secret"
)

var optionNames = []string{"stream", "maxlen", "replicas", "ca_file", "cert_file", "key_file"}

// options are the parts of an address.
type options struct {
	server    *redis.Options
	stream    string
	maxLength int64
	trimmer   *trimmer // nil if the address has maxlen
	replicas  int

	caFile, certFile, keyFile string
}

// parse returns the parts of an address. Its error names all problems, and contains no part of the credentials.
func parse(address relay.Address) (o options, err error) {
	var problems []string
	if err := secret.CheckURLs(address.URL); err != nil {
		problems = append(problems, err.Error())
	} else if u, err := url.Parse(address.URL); err != nil {
		problems = append(problems, "not a valid URL")
	} else {
		problems = append(problems, o.read(u)...)
	}
	if address.Secret != "" || address.Endpoint != "" {
		problems = append(problems, "the password and the server are part of the URL: a secret and an endpoint are not used")
	}
	if len(problems) > 0 {
		return options{}, errors.New("redis: " + strings.Join(problems, "; ") + ": write a URL such as redis://user:password@redis.example:6379/0?stream=orders")
	}
	return o, nil
}

func (o *options) read(u *url.URL) (problems []string) {
	o.trimmer = &trimmer{keep: keptEntries, streams: map[string]bool{}}
	query, unreadable := url.ParseQuery(u.RawQuery)
	if unreadable != nil {
		problems = append(problems, "an option has a ; or a % that is not percent-encoded; separate the options by &")
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		values := query[name]
		var err error
		switch name {
		case "stream":
			o.stream = values[0]
		case "maxlen":
			o.trimmer = nil
			if o.maxLength, err = strconv.ParseInt(values[0], 10, 64); err != nil || o.maxLength < 0 {
				problems = append(problems, "maxlen is not a number of entries")
			}
		case "replicas":
			if o.replicas, err = strconv.Atoi(values[0]); err != nil || o.replicas < 0 {
				problems = append(problems, "replicas is not a number")
			}
		case "ca_file":
			o.caFile = values[0]
		case "cert_file":
			o.certFile = values[0]
		case "key_file":
			o.keyFile = values[0]
		}
		if !slices.Contains(optionNames, name) {
			problems = append(problems, "there is no option "+strconv.Quote(name)+"; the options are "+strings.Join(optionNames, ", "))
		}
		if len(values) > 1 {
			problems = append(problems, "the option "+name+" is there twice")
		}
	}
	if u.Scheme != "redis" && u.Scheme != "rediss" {
		return append(problems, "the URL does not begin with redis:// or rediss://")
	}
	if u.Scheme != "rediss" && o.caFile+o.certFile+o.keyFile != "" {
		problems = append(problems, "ca_file, cert_file and key_file need rediss://")
	}
	if u.Hostname() == "" || strings.Contains(u.Host, ",") {
		problems = append(problems, "the URL does not have one host")
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		problems = append(problems, "the port is not between 1 and 65535")
	}
	server := *u
	server.RawQuery = ""
	var err error
	if o.server, err = redis.ParseURL(server.String()); err != nil || o.server.DB < 0 {
		problems = append(problems, "the path is not the number of a database")
	}
	return problems
}
