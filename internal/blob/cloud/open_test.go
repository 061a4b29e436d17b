package cloud

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
)

func TestParameters(t *testing.T) {
	for address, want := range map[string]string{
		"s3://b?awssdk=v2&rate_limiter_capacity=5&response_checksum_validation=when_required&fips=": "",
		"s3://b?endpoint=http://m:9&region=auto":                                                    "",
		"s3://b?z=1&use_path_style=perhaps&a=1":                                                     `parameter use_path_style is "perhaps", want true or false; unknown parameter "a"; unknown parameter "z"`,
		"s3://b?endpoint=user:password@minio:9000":                                                  "parameter endpoint is not a URL such as https://s3.example.com",
		"s3://b?region=a/b":  "want the name of a region",
		"s3://b?role=admin":  "want an ARN",
		"s3://b?ssetype=AES": "want one of AES256",
		"s3://b?request_checksum_calculation=when_pleased": "want one of when_supported",
		"s3://b?rate_limiter_capacity=much":                "want a number",

		"gs://b?anonymous=true&access_id=-&universe_domain=example.com&grpc=true&private_key_path=x&zonal=false": "",

		"gs://b?zonal=true":            "zonal buckets",
		"gs://b?anonymous=perhaps":     "want true or false",
		"gs://b?region=eu":             `unknown parameter "region"`,
		"azblob://c?protocol=ftp":      "want http or https",
		"azblob://c/a%5Cb":             "write a slash",
		"azblob://c?region=eu":         `unknown parameter "region"`,
		"azblob://c?domain=a&domain=b": "several times",
	} {
		err := blob.Validate(address)
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "password")) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
}

// TestAddresses finds where the object "a" is read. The requests stay in the process.
func TestAddresses(t *testing.T) {
	const (
		account = "AZURE_STORAGE_ACCOUNT=a AZURE_STORAGE_KEY=a2V5"
		sas     = "AZURE_STORAGE_ACCOUNT=a AZURE_STORAGE_SAS_TOKEN=sig=x"
		connect = "AZURE_STORAGE_CONNECTION_STRING="
	)
	for _, test := range []struct{ address, environment, want string }{
		{"s3://bucket?region=eu-west-1", "", "https://bucket.s3.eu-west-1.amazonaws.com/a"},
		{"s3://bucket", "AWS_REGION=us-east-2 AWS_USE_FIPS_ENDPOINT=true", "https://bucket.s3-fips.us-east-2.amazonaws.com/a"},
		{"s3://dotted.bucket?region=eu-west-1", "", "https://s3.eu-west-1.amazonaws.com/dotted.bucket/a"},
		{"s3://bucket?region=eu-west-1&use_path_style=true", "", "https://s3.eu-west-1.amazonaws.com/bucket/a"},
		{"s3://bucket?region=eu-west-1&disable_https=true", "", "http://bucket.s3.eu-west-1.amazonaws.com/a"},
		{"s3://bucket?region=cn-north-1", "", "https://bucket.s3.cn-north-1.amazonaws.com.cn/a"},
		{"s3://bucket?region=us-gov-west-1&fips=1&dualstack=1", "", "https://bucket.s3-fips.dualstack.us-gov-west-1.amazonaws.com/a"},
		{"s3://bucket?region=eu-west-1&accelerate=true", "", "https://bucket.s3-accelerate.amazonaws.com/a"},
		{"s3://b--use1-az4--x-s3?region=us-east-1", "", "https://b--use1-az4--x-s3.s3express-use1-az4.us-east-1.amazonaws.com/"},
		{"s3://bucket?endpoint=https://s3.example.com", "", "https://bucket.s3.example.com/a"},
		{"s3://bucket?endpoint=https://s3.example.com&fips=1&disable_https=1", "AWS_USE_DUALSTACK_ENDPOINT=true", "https://bucket.s3.example.com/a"},
		{"s3://bucket", "AWS_ENDPOINT_URL_S3=https://s3.example.com", "https://bucket.s3.example.com/a"},
		{"s3://bucket?endpoint=http://127.0.0.1:9000", "", "http://127.0.0.1:9000/bucket/a"},
		{"s3://bucket?endpoint=http://m:9/x&s3ForcePathStyle=1", "", "http://m:9/x/bucket/a"},
		{"s3://bucket?endpoint=http://m:9&hostname_immutable=1", "", "http://m:9/bucket/a"},
		{"s3://bucket?endpoint=http://m:9&use_path_style=1&region=auto", "", "http://m:9/bucket/a"},
		{"s3://bucket?region=eu-west-1&accelerate=true&fips=1", "", "Accelerate cannot be used with FIPS"},
		{"s3://bucket", "", "add ?region="},

		{"gs://bucket?anonymous=true", "", "https://storage.googleapis.com/storage/v1/b/bucket/o/a"},
		{"gs://bucket?access_id=-&universe_domain=example.com", "", "https://storage.example.com/storage/v1/b/bucket/o/a"},
		{"gs://bucket", "STORAGE_EMULATOR_HOST=emulator:9023", "http://emulator:9023/storage/v1/b/bucket/o/a"},
		{"gs://bucket", "STORAGE_EMULATOR_HOST=https://emulator", "https://emulator/storage/v1/b/bucket/o/a"},
		{"gs://bucket", "", "GOOGLE_APPLICATION_CREDENTIALS"},

		{"azblob://c", account, "https://a.blob.core.windows.net/c/a"},
		{"azblob://c?storage_account=b&domain=blob.core.chinacloudapi.cn", account, "https://b.blob.core.chinacloudapi.cn/c/a"},
		{"azblob://c?domain=files.example.com&cdn=true", account, "https://files.example.com/c/a"},
		{"azblob://c", account + " AZURE_STORAGE_DOMAIN=files.example.com AZURE_STORAGE_IS_CDN=true", "https://files.example.com/c/a"},
		{"azblob://c?domain=azurite:10000&localemu=true&protocol=http", account, "http://azurite:10000/a/c/a"},
		{"azblob://c?domain=azurite", account + " AZURE_STORAGE_IS_LOCAL_EMULATOR=true AZURE_STORAGE_PROTOCOL=http", "http://azurite/a/c/a"},
		{"azblob://c?domain=localhost:10000&protocol=http", account, "http://localhost:10000/a/c/a"},
		{"azblob://c", connect + "AccountName=c;AccountKey=a2V5;EndpointSuffix=core.usgovcloudapi.net", "https://c.blob.core.usgovcloudapi.net/c/a"},
		{"azblob://c", "AZURE_STORAGEBLOB_CONNECTIONSTRING=AccountName=d;AccountKey=a2V5", "https://d.blob.core.windows.net/c/a"},
		{"azblob://c", account + " " + connect + "AccountName=c;AccountKey=a2V5", "https://a.blob.core.windows.net/c/a"},
		{"azblob://c", "", "no storage account"},
		{"azblob://c", account + " AZURE_STORAGE_PROTOCOL=ftp", "http or https"},
		{"azblob://c", "AZURE_STORAGE_ACCOUNT=a AZURE_STORAGE_KEY=!", "is not Base64"},
		{"azblob://c", connect + "AccountName=c", "either AccountKey or SharedAccessSignature"},
		{"azblob://c", connect + "BlobEndpoint=nowhere;SharedAccessSignature=sig=x", "is not a URL"},
		{"azblob://c?domain=example.com", sas, "cannot name another service"},
		{"azblob://c?protocol=http", sas, "cannot name another service"},
		{"azblob://c?storage_account=a&protocol=http", "", "use https"},
	} {
		t.Run(test.address, func(t *testing.T) {
			isolate(t, strings.Fields(test.environment)...)
			r, err := firstRequest(t, test.address, reading("a"))
			if err != nil {
				if !strings.Contains(err.Error(), test.want) || strings.Contains(test.want, "://") {
					t.Errorf("with %q: %v; want %s", test.environment, err, test.want)
				}
			} else if got, _, _ := strings.Cut(r.URL.String(), "?"); got != test.want {
				t.Errorf("with %q: at %s, want %s", test.environment, got, test.want)
			}
		})
	}
}
