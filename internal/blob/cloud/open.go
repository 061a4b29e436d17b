package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	gocloud "gocloud.dev/blob"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	// attempts is the largest number of times that a request is sent.
	attempts = 6
	// retryDelayMin and retryDelayMax limit the wait between attempts.
	retryDelayMin, retryDelayMax = 200 * time.Millisecond, 3 * time.Second
)

// service is the storage service of one cloud.
type service struct {
	// parameters has all parameters of its URLs. The check is nil if any value is valid.
	parameters map[string]check
	// unique refuses a parameter that a URL has twice. Otherwise the first value counts.
	unique bool
	// connect returns the bucket of a valid URL, whose requests pass transport. It sends no request to the bucket.
	connect func(ctx context.Context, u *url.URL, transport *http.Transport) (*gocloud.Bucket, error)
}

var services = map[string]service{
	"s3":     {parameters: s3Parameters, connect: connectS3},
	"gs":     {parameters: googleParameters, connect: connectGoogle},
	"azblob": {parameters: azureParameters, connect: connectAzure, unique: true},
}

func init() {
	for scheme, s := range services {
		blob.Register(scheme, func(ctx context.Context, u *url.URL) (blob.Store, error) {
			return s.open(ctx, u, outgoing.APITransport())
		}, s.validate)
	}
}

func (s service) open(ctx context.Context, u *url.URL, transport *http.Transport) (blob.Store, error) {
	bucket, err := s.connect(ctx, u, transport)
	if err != nil {
		return nil, err
	}
	return &store{bucket: bucket, transport: transport, name: u.Scheme + "://" + u.Host + "/"}, nil
}

// validate returns an error with all parameters that are wrong, in one line.
func (s service) validate(u *url.URL) error {
	var problems []string
	query := u.Query()
	for name := range query {
		switch check, known := s.parameters[name]; {
		case !known:
			problems = append(problems, fmt.Sprintf("unknown parameter %q", name))
		case s.unique && len(query[name]) > 1:
			problems = append(problems, "parameter "+name+" is there several times")
		case check != nil:
			if problem := check(query.Get(name)); problem != "" {
				problems = append(problems, "parameter "+name+" "+problem)
			}
		}
	}
	if len(problems) == 0 {
		return nil
	}
	slices.Sort(problems)
	return errors.New(strings.Join(problems, "; "))
}

// check returns what is wrong with the value of a parameter, or "".
type check func(value string) (problem string)

// require returns the problem of a value, unless it is valid.
func require(valid bool, value, want string) string {
	if valid {
		return ""
	}
	return fmt.Sprintf("is %q, want %s", value, want)
}

// boolean accepts true and false. An empty value means false.
func boolean(value string) string {
	_, err := strconv.ParseBool(value)
	return require(err == nil || value == "", value, "true or false")
}

func isTrue(value string) bool {
	on, err := strconv.ParseBool(value)
	return on && err == nil
}

// isHTTP reports whether text is the URL of an HTTP server.
func isHTTP(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}
