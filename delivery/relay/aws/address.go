package aws

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/cloudauth"
)

// kind is one of the four services.
type kind struct {
	id       string // in the configuration of AWS
	name     string // in host names, ARNs and signatures
	resource string // before the name in an ARN
	noun     string // what messages are sent to
	example  string // of an address
	names    *regexp.Regexp
	options  []string
}

var (
	sqsKind = kind{
		id: "SQS", name: "sqs", noun: "queue", example: "https://sqs.eu-central-1.amazonaws.com/123456789012/orders.fifo",
		names: regexp.MustCompile(`^([A-Za-z0-9_-]{1,80}|[A-Za-z0-9_-]{1,75}\.fifo)$`), options: []string{"profile", "role", "region"},
	}
	snsKind = kind{
		id: "SNS", name: "sns", noun: "topic", example: "arn:aws:sns:eu-central-1:123456789012:orders.fifo",
		names: regexp.MustCompile(`^([A-Za-z0-9_-]{1,256}|[A-Za-z0-9_-]{1,251}\.fifo)$`), options: []string{"profile", "role"},
	}
	kinesisKind = kind{
		id: "Kinesis", name: "kinesis", resource: "stream/", noun: "stream", example: "arn:aws:kinesis:eu-central-1:123456789012:stream/orders",
		names: regexp.MustCompile(`^[A-Za-z0-9_.-]{1,128}$`), options: []string{"profile", "role"},
	}
	eventBridgeKind = kind{
		id: "EventBridge", name: "events", resource: "event-bus/", noun: "event bus", example: "arn:aws:events:eu-central-1:123456789012:event-bus/orders",
		names: regexp.MustCompile(`^[A-Za-z0-9_./-]{1,256}$`), options: []string{"profile", "role", "source"},
	}
)

// place is a checked address.
type place struct {
	kind
	parent   string // the URL or ARN up to the name
	target   string // the name
	endpoint *url.URL
	login    cloudauth.AWSOptions // with the region
	source   string
}

// path returns the URL or ARN of the queue, topic, stream or event bus with a name, or of that of the address if it is "".
func (p *place) path(name string) string {
	return p.parent + cmp.Or(name, p.target)
}

// isFIFO reports whether the queue or topic with a name keeps the order of keys.
func (p *place) isFIFO(name string) bool { return strings.HasSuffix(p.path(name), ".fifo") }

// read checks an address. The error names all problems.
func (k kind) read(address relay.Address) (*place, error) {
	text, query, _ := strings.Cut(address.URL, "?")
	p := &place{kind: k}
	errs := p.readOptions(query)
	if k.name == sqsKind.name {
		errs = append(errs, p.readURL(text)...)
	} else {
		errs = append(errs, p.readARN(text)...)
	}
	errs = append(errs, p.readSecret(address.Secret)...)
	if address.Endpoint != "" {
		var err error
		if p.endpoint, err = readEndpoint(address.Endpoint); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("address of %s: %w (the address is such as %s)", k.id, errors.Join(errs...), k.example)
	}
	return p, nil
}

func (p *place) readOptions(query string) (errs []error) {
	values, errs := relay.ReadOptions(query)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(p.options, name) {
			errs = append(errs, fmt.Errorf("unknown option %q; there are %s", name, strings.Join(p.options, ", ")))
		}
		if len(values[name]) > 1 {
			errs = append(errs, fmt.Errorf("option %s is there several times", name))
		}
	}
	p.login = cloudauth.AWSOptions{Region: values.Get("region"), Profile: values.Get("profile"), Role: values.Get("role")}
	if p.login.Role != "" && !strings.HasPrefix(p.login.Role, "arn:") {
		errs = append(errs, fmt.Errorf("option role is %q, want an ARN, such as arn:aws:iam::123456789012:role/relay", p.login.Role))
	}
	if p.source = values.Get("source"); p.source == "" {
		p.source = "lanternist"
	} else if strings.HasPrefix(p.source, "aws.") {
		errs = append(errs, fmt.Errorf("option source is %q, but only AWS's own events may begin with aws", p.source))
	}
	return errs
}

// queueRegion finds the region in the host of a queue, also in that of a private endpoint.
var queueRegion = regexp.MustCompile(`^(?:[a-z0-9.-]+\.)?sqs(?:-fips)?\.([a-z0-9-]+)\.|^([a-z0-9-]+)\.queue\.amazonaws\.com`)

func (p *place) readURL(text string) []error {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return []error{errors.New("it is not the URL of a queue")}
	}
	if u.User != nil {
		return []error{errors.New("it has a user or a password; set the secret instead")}
	}
	i := strings.LastIndexByte(text, '/') + 1
	p.parent, p.target = text[:i], text[i:]
	p.endpoint = &url.URL{Scheme: u.Scheme, Host: u.Host, Path: "/"}
	if found := queueRegion.FindStringSubmatch(u.Host); found != nil && p.login.Region == "" {
		p.login.Region = found[1] + found[2]
	}
	if !p.names.MatchString(p.target) || strings.Count(text, "/") < 4 {
		return []error{fmt.Errorf("path %q has no account and name of a queue", u.Path)}
	}
	return nil
}

func (p *place) readARN(text string) (errs []error) {
	parts := strings.SplitN(text, ":", 6)
	if len(parts) < 6 || parts[0] != "arn" || parts[2] != p.name || !strings.HasPrefix(parts[5], p.resource) {
		return []error{fmt.Errorf("%q is not the ARN of a %s", text, p.noun)}
	}
	i := len(text) - len(parts[5]) + len(p.resource)
	p.parent, p.target = text[:i], text[i:]
	if p.login.Region = parts[3]; !regionName.MatchString(p.login.Region) {
		errs = append(errs, fmt.Errorf("%q is not the name of a region", p.login.Region))
	}
	if !p.names.MatchString(p.target) {
		errs = append(errs, fmt.Errorf("%q is not the name of a %s", p.target, p.noun))
	}
	return errs
}

var regionName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// readSecret reads credentials. No error contains them.
func (p *place) readSecret(secret string) []error {
	if secret == "" {
		return nil
	}
	parts := strings.Split(secret, ":")
	if len(parts) < 2 || len(parts) > 3 || slices.Contains(parts, "") {
		return []error{errors.New("the secret is not KEY_ID:SECRET_KEY or KEY_ID:SECRET_KEY:SESSION_TOKEN")}
	}
	if p.login.Profile != "" {
		return []error{errors.New("there are both a secret and a profile")}
	}
	p.login.Credentials = credentials.NewStaticCredentialsProvider(parts[0], parts[1], strings.Join(parts[2:], ""))
	return nil
}

func readEndpoint(text string) (*url.URL, error) {
	u := relay.Endpoint(text, "http", "https")
	if u == nil {
		return nil, errors.New("the endpoint is not a URL such as https://vpce-1.sqs.eu-central-1.vpce.amazonaws.com")
	}
	u.Path += "/"
	return u, nil
}
