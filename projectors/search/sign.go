package search

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/lanternist/lanternist/internal/cloudauth"
)

const (
	// awsService is the name of Amazon OpenSearch Service in signatures.
	awsService = "es"
	// expiredToken is a part of the answer to a request with expired credentials.
	expiredToken = "security token included in the request is expired"
	// refusalBytes is the largest size that is read of an answer with status 403.
	refusalBytes = 1 << 20
)

var errAWSCredentials = errors.New("no credentials of AWS")

// signingTransport signs each request with AWS Signature Version 4. It gets the request after the node is chosen and
// the body is compressed, because the signature covers both.
type signingTransport struct {
	next        http.RoundTripper
	signer      *v4.Signer
	credentials aws.CredentialsProvider
	region      string
}

// signed returns a transport that signs requests for a region, or next itself for the region "". It reads the
// configuration of AWS. Credentials are requested when the first request is signed.
func signed(next http.RoundTripper, region string) (http.RoundTripper, error) {
	if region == "" {
		return next, nil
	}
	cfg, err := cloudauth.LoadAWS(context.Background(), cloudauth.AWSOptions{Region: region})
	if err != nil {
		return nil, fmt.Errorf("elasticsearch: %w", err)
	}
	return &signingTransport{next: next, signer: v4.NewSigner(), credentials: cfg.Credentials, region: region}, nil
}

// RoundTrip implements http.RoundTripper. If temporary credentials have expired, it repeats the request with new ones.
func (t *signingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil && req.Body != http.NoBody {
		var err error
		body, err = io.ReadAll(req.Body)
		if err = errors.Join(err, req.Body.Close()); err != nil {
			return nil, fmt.Errorf("read request: %w", err)
		}
	}
	answer, err := t.send(req, body)
	if err != nil || answer.StatusCode != http.StatusForbidden {
		return answer, err
	}
	refusal, err := io.ReadAll(io.LimitReader(answer.Body, refusalBytes))
	if err = errors.Join(err, answer.Body.Close()); err != nil {
		return nil, fmt.Errorf("read answer: %w", err)
	}
	if bytes.Contains(refusal, []byte(expiredToken)) && cloudauth.DiscardAWSCredentials(t.credentials) {
		return t.send(req, body)
	}
	answer.Body = io.NopCloser(bytes.NewReader(refusal))
	return answer, nil
}

// send signs a copy of a request, and sends it.
func (t *signingTransport) send(req *http.Request, body []byte) (*http.Response, error) {
	req = req.Clone(req.Context())
	if body != nil {
		req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	credentials, err := t.credentials.Retrieve(req.Context())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errAWSCredentials, err)
	}
	hash := sha256.Sum256(body)
	sum := hex.EncodeToString(hash[:])
	req.Header.Set("X-Amz-Content-Sha256", sum)
	if err := t.signer.SignHTTP(req.Context(), credentials, req, sum, awsService, t.region, time.Now()); err != nil {
		return nil, fmt.Errorf("sign request: %w", err)
	}
	return t.next.RoundTrip(req)
}
