package cloud

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	gocloud "gocloud.dev/blob"
	"gocloud.dev/blob/s3blob"

	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// abortTimeout limits the removal of the parts of a failed upload.
const abortTimeout = 10 * time.Second

// errPartsLeft means that S3 still has the parts of a failed upload.
var errPartsLeft = errors.New("the parts of the upload were not removed")

var (
	regionName  = regexp.MustCompile(`^([a-zA-Z0-9][a-zA-Z0-9-]{0,62})?$`)
	encryptions = []string{"AES256", "aws:fsx", "aws:kms", "aws:kms:dsse"}
)

var s3Parameters = map[string]check{
	"profile": nil, "kmskeyid": nil, "anonymous": boolean, "disable_https": boolean, "accelerate": boolean, "dualstack": boolean, "fips": boolean,
	"use_path_style": boolean, "s3ForcePathStyle": boolean, "hostname_immutable": boolean, "request_checksum_calculation": checksumMode,
	"region": func(value string) string {
		return require(regionName.MatchString(value), value, "the name of a region, such as eu-west-1")
	},
	"role": func(value string) string {
		return require(strings.HasPrefix(value, "arn:"), value, "an ARN, such as arn:aws:iam::123456789012:role/archive")
	},
	"endpoint": func(value string) string {
		if value != "" && !isHTTP(value) {
			return "is not a URL such as https://s3.example.com" // the value may have a password
		}
		return ""
	},
	"ssetype": func(value string) string {
		return require(value == "" || encryption(value) != "", value, "one of "+strings.Join(encryptions, ", "))
	},
	// These have no effect.
	"awssdk": nil, "response_checksum_validation": checksumMode,
	"rate_limiter_capacity": func(value string) string {
		_, err := strconv.ParseInt(value, 10, 32)
		return require(err == nil, value, "a number")
	},
}

func checksumMode(value string) string {
	valid := strings.EqualFold(value, "when_supported") || strings.EqualFold(value, "when_required")
	return require(valid, value, "one of when_supported, when_required")
}

// encryption returns the kind of encryption that a value names in any case of letters, or "".
func encryption(value string) types.ServerSideEncryption {
	if i := slices.IndexFunc(encryptions, func(name string) bool { return strings.EqualFold(name, value) }); i >= 0 {
		return types.ServerSideEncryption(encryptions[i])
	}
	return ""
}

func connectS3(ctx context.Context, u *url.URL, transport *http.Transport) (*gocloud.Bucket, error) {
	query := u.Query()
	cfg, err := cloudauth.LoadAWS(ctx, cloudauth.AWSOptions{
		Region: query.Get("region"), Profile: query.Get("profile"), Role: query.Get("role"), Anonymous: isTrue(query.Get("anonymous")),
	})
	if err != nil {
		return nil, err
	}
	cloudauth.TrustAWSBundle(cfg, transport)
	if strings.EqualFold(query.Get("request_checksum_calculation"), "when_required") {
		cfg.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
	}
	client := s3.NewFromConfig(cfg, func(o *s3.Options) {
		setS3Address(o, query)
		o.HTTPClient, o.Logger, o.Retryer = clientOver(transport), logging.Nop{}, s3Retryer(cfg.Credentials)
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired // the files have their own checksums
		o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
			return stack.Build.Add(middleware.BuildMiddlewareFunc("lanternist", adjustS3Request), middleware.After)
		})
	})
	if client.Options().Region == "" {
		return nil, cloudauth.ErrNoRegion
	}
	return s3blob.OpenBucket(ctx, client, u.Host, &s3blob.Options{
		EncryptionType: encryption(query.Get("ssetype")), KMSEncryptionID: query.Get("kmskeyid"), RequestChecksumCalculation: cfg.RequestChecksumCalculation,
	})
}

// setS3Address adds the parameters of a URL to the options from the environment and the shared files.
func setS3Address(o *s3.Options, query url.Values) {
	on := func(name string) bool { return isTrue(query.Get(name)) }
	endpoint := query.Get("endpoint")
	if endpoint != "" {
		o.BaseEndpoint = &endpoint
	}
	o.UsePathStyle = on("use_path_style") || on("s3ForcePathStyle") || on("hostname_immutable") && endpoint != ""
	o.UseAccelerate = on("accelerate")
	if o.BaseEndpoint != nil {
		o.Region = cmp.Or(o.Region, "us-east-1")         // services without regions expect it
		o.EndpointOptions = s3.EndpointResolverOptions{} // the SDK refuses an endpoint with FIPS or dual stack
		return
	}
	o.EndpointOptions.DisableHTTPS = on("disable_https")
	if on("dualstack") {
		o.EndpointOptions.UseDualStackEndpoint = aws.DualStackEndpointStateEnabled
	}
	if on("fips") {
		o.EndpointOptions.UseFIPSEndpoint = aws.FIPSEndpointStateEnabled
	}
}

// s3Retryer also repeats a request that meets another one for the same key, or whose credentials have expired.
func s3Retryer(credentials aws.CredentialsProvider) aws.Retryer {
	retryable := func(err error) aws.Ternary {
		if errors.Is(err, outgoing.ErrSilent) {
			return aws.FalseTernary
		}
		switch refusal := s3Refusal(err); {
		case refusal == nil:
		case refusal.Code == "ExpiredToken", refusal.Code == "TokenRefreshRequired":
			return aws.BoolTernary(cloudauth.DiscardAWSCredentials(credentials))
		case refusal.Code == "ConditionalRequestConflict", refusal.Code == "OperationAborted", refusal.Status == http.StatusTooManyRequests:
			return aws.TrueTernary
		}
		return aws.UnknownTernary
	}
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts, o.MaxBackoff, o.RateLimiter = attempts, retryDelayMax, ratelimit.None
		o.Retryables = slices.Insert(o.Retryables, 0, retry.IsErrorRetryable(retry.IsErrorRetryableFunc(retryable)))
	})
}

// adjustS3Request restores the keys of a request. It also lets the removal of an upload's parts outlive the upload's
// context, because gocloud aborts an upload by cancelling that.
func adjustS3Request(ctx context.Context, in middleware.BuildInput, next middleware.BuildHandler) (middleware.BuildOutput, middleware.Metadata, error) {
	restoreKeys(in.Request.(*smithyhttp.Request).URL, "/")
	if middleware.GetOperationName(ctx) != "AbortMultipartUpload" {
		return next.HandleBuild(ctx, in)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	out, metadata, err := next.HandleBuild(ctx, in)
	if err != nil {
		// If err were wrapped, it would hide why the upload has failed.
		err = &requestError{errPartsLeft.Error() + ": " + err.Error(), errPartsLeft}
	}
	return out, metadata, err
}

// s3Refusal returns the answer of S3 in an error, or nil. It ignores the answers of services that issue credentials.
func s3Refusal(err error) *outgoing.StatusError {
	answer, answered := errors.AsType[interface {
		s3.ResponseError
		HTTPResponse() *smithyhttp.Response
	}](err)
	said, described := errors.AsType[smithy.APIError](answer)
	if !answered || !described {
		return nil
	}
	response := answer.HTTPResponse()
	refusal := &outgoing.StatusError{Status: response.StatusCode, Code: said.ErrorCode(), Message: said.ErrorMessage(), ID: answer.ServiceRequestID()}
	if region := response.Header.Get("X-Amz-Bucket-Region"); region != "" && (refusal.Status/100 == 3 || refusal.Code == "AuthorizationHeaderMalformed") {
		refusal.Message += " The bucket is in region " + region + "."
	}
	return refusal
}
