package s3

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/cloud/blob"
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
	var errs []error
	immutable := false
	for name, values := range u.Query() {
		value := values[0]
		flag := func(to *bool) {
			if value == "" {
				return
			}
			on, err := strconv.ParseBool(value)
			if err != nil {
				errs = append(errs, fmt.Errorf("parameter %s is %q, want true or false", name, value))
			}
			*to = *to || on
		}
		oneOf := func(valid ...string) string {
			i := slices.IndexFunc(valid, func(v string) bool { return strings.EqualFold(v, value) })
			if i >= 0 {
				return valid[i]
			}
			errs = append(errs, fmt.Errorf("parameter %s is %q, want one of %s", name, value, strings.Join(valid, ", ")))
			return ""
		}
		switch name {
		case "region":
			if o.region = value; value != "" && !regionName.MatchString(value) && !u.Query().Has("endpoint") {
				errs = append(errs, fmt.Errorf("parameter region is %q, which is not the name of a region, such as eu-west-1", value))
			}
		case "profile":
			o.profile = value
		case "role":
			if o.role = value; !strings.HasPrefix(value, "arn:") {
				errs = append(errs, fmt.Errorf("parameter role is %q, want an ARN, such as arn:aws:iam::123456789012:role/archive", value))
			}
		case "endpoint":
			if o.endpoint = value; value != "" && parseEndpoint(value) == nil {
				errs = append(errs, errors.New("parameter endpoint is not a URL such as https://s3.example.com"))
			}
		case "anonymous":
			flag(&o.anonymous)
		case "use_path_style", "s3ForcePathStyle":
			flag(&o.pathStyle)
		case "hostname_immutable":
			flag(&immutable)
		case "disable_https":
			flag(&o.noHTTPS)
		case "accelerate":
			flag(&o.accelerate)
		case "dualstack":
			flag(&o.dualStack)
		case "fips":
			flag(&o.fips)
		case "ssetype":
			if value != "" {
				o.encryption = oneOf(encryptions...)
			}
		case "kmskeyid":
			o.encryptedBy = value
		case "request_checksum_calculation":
			o.noChecksum = oneOf("when_supported", "when_required") == "when_required"
		case "response_checksum_validation":
			oneOf("when_supported", "when_required")
		case "rate_limiter_capacity":
			if _, err := strconv.ParseInt(value, 10, 32); err != nil {
				errs = append(errs, fmt.Errorf("parameter %s is %q, want a number", name, value))
			}
		case "awssdk":
		default:
			errs = append(errs, fmt.Errorf("unknown parameter %q", name))
		}
	}
	o.pathStyle = o.pathStyle || immutable && o.endpoint != ""
	return o, errors.Join(errs...)
}
