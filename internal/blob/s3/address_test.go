package s3

import (
	"net/url"
	"strings"
	"testing"
)

func TestAddress(t *testing.T) {
	for given, want := range map[string]string{
		"s3://bucket?region=eu-west-1":                          "https://bucket.s3.eu-west-1.amazonaws.com/",
		"s3://dotted.bucket?region=eu-west-1":                   "https://s3.eu-west-1.amazonaws.com/dotted.bucket/",
		"s3://bucket?region=eu-west-1&use_path_style=true":      "https://s3.eu-west-1.amazonaws.com/bucket/",
		"s3://bucket?region=eu-west-1&disable_https=true":       "http://bucket.s3.eu-west-1.amazonaws.com/",
		"s3://bucket?region=cn-north-1":                         "https://bucket.s3.cn-north-1.amazonaws.com.cn/",
		"s3://bucket?region=us-gov-west-1&fips=1&dualstack=1":   "https://bucket.s3-fips.dualstack.us-gov-west-1.amazonaws.com/",
		"s3://bucket?region=eu-west-1&accelerate=true":          "https://bucket.s3-accelerate.amazonaws.com/",
		"s3://b--use1-az4--x-s3?region=us-east-1":               "https://b--use1-az4--x-s3.s3express-use1-az4.us-east-1.amazonaws.com/",
		"s3://bucket?endpoint=https://s3.example.com":           "https://bucket.s3.example.com/",
		"s3://bucket?endpoint=http://127.0.0.1:9000":            "http://127.0.0.1:9000/bucket/",
		"s3://bucket?endpoint=http://m:9/x&s3ForcePathStyle=1":  "http://m:9/x/bucket/",
		"s3://bucket?endpoint=http://m:9&hostname_immutable=1":  "http://m:9/bucket/",
		"s3://bucket?endpoint=minio:9000":                       "is not a URL",
		"s3://bucket?region=a/b":                                "not the name of a region",
		"s3://bucket?region=eu-west-1&accelerate=true&fips=1":   "neither fips nor an endpoint",
		"s3://bucket?regoin=eu-west-1&use_path_style=perhaps":   `unknown parameter "regoin"`,
		"s3://bucket?use_path_style=perhaps&regoin=eu-west-1":   "want true or false",
		"s3://bucket?role=admin":                                "want an ARN",
		"s3://bucket?ssetype=AES":                               "want one of AES256",
		"s3://bucket?request_checksum_calculation=when_pleased": "want one of when_supported",
	} {
		u, err := url.Parse(given)
		if err != nil {
			t.Fatal(err)
		}
		o, err := parse(u)
		got := &url.URL{}
		if err == nil {
			got, err = address(o)
		}
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && got.String() != want {
			t.Errorf("%s is at %v, %v; want %s", given, got, err, want)
		}
	}
}
