package s3

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/blob"
)

func init() { blob.Register("s3", open, validate) }

func validate(u *url.URL) error {
	_, err := parse(u)
	return err
}

// options are the parameters of a URL.
type options struct {
	bucket                  string
	region, profile, role   string
	endpoint                string
	anonymous               bool
	pathStyle, noHTTPS      bool
	accelerate              bool
	dualStack, fips         bool
	encryption, encryptedBy string
	noChecksum              bool
}

var encryptions = []string{"AES256", "aws:fsx", "aws:kms", "aws:kms:dsse"}

// parse reads a URL. The error lists all parameters that are wrong.
func parse(u *url.URL) (options, error) {
	o := options{bucket: u.Host}
	immutable := false
	err := blob.ReadParameters(u, func(p *blob.Parameter) {
		switch p.Name {
		case "region":
			if o.region = p.Value; p.Value != "" && !regionName.MatchString(p.Value) && !u.Query().Has("endpoint") {
				p.Failf("parameter region is %q, which is not the name of a region, such as eu-west-1", p.Value)
			}
		case "profile":
			o.profile = p.Value
		case "role":
			if o.role = p.Value; !strings.HasPrefix(p.Value, "arn:") {
				p.Want("an ARN, such as arn:aws:iam::123456789012:role/archive")
			}
		case "endpoint":
			if o.endpoint = p.Value; p.Value != "" && parseEndpoint(p.Value) == nil {
				p.Failf("parameter endpoint is not a URL such as https://s3.example.com")
			}
		case "anonymous":
			o.anonymous = p.Flag()
		case "use_path_style", "s3ForcePathStyle":
			o.pathStyle = p.Flag() || o.pathStyle
		case "hostname_immutable":
			immutable = p.Flag()
		case "disable_https":
			o.noHTTPS = p.Flag()
		case "accelerate":
			o.accelerate = p.Flag()
		case "dualstack":
			o.dualStack = p.Flag()
		case "fips":
			o.fips = p.Flag()
		case "ssetype":
			if p.Value != "" {
				o.encryption = oneOf(p, encryptions...)
			}
		case "kmskeyid":
			o.encryptedBy = p.Value
		case "request_checksum_calculation":
			o.noChecksum = oneOf(p, "when_supported", "when_required") == "when_required"
		case "response_checksum_validation":
			oneOf(p, "when_supported", "when_required")
		case "rate_limiter_capacity":
			if _, err := strconv.ParseInt(p.Value, 10, 32); err != nil {
				p.Want("a number")
			}
		case "awssdk":
		default:
			p.Unknown()
		}
	})
	o.pathStyle = o.pathStyle || immutable && o.endpoint != ""
	return o, err
}

// oneOf returns the valid value that a parameter has in any case of letters, or "".
func oneOf(p *blob.Parameter, valid ...string) string {
	if i := slices.IndexFunc(valid, func(v string) bool { return strings.EqualFold(v, p.Value) }); i >= 0 {
		return valid[i]
	}
	p.Want("one of " + strings.Join(valid, ", "))
	return ""
}
