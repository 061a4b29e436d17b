package s3

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// signer signs requests with AWS Signature Version 4.
type signer struct {
	credentials     aws.CredentialsProvider
	region, service string
	// account is nil, unless the credentials are those of a session with a directory bucket. Then it signs with the
	// credentials of the account.
	account *signer
}

func (s *signer) sign(r *http.Request, body []byte) error {
	session := s.account != nil
	if session && r.Header.Get(copySource) != "" {
		return s.account.sign(r, body) // CopyObject accepts no session
	}
	sum := sha256.Sum256(body)
	hash := hex.EncodeToString(sum[:])
	c, err := s.credentials.Retrieve(r.Context())
	if err != nil {
		return err
	}
	r.Header.Set("X-Amz-Content-Sha256", hash)
	if session {
		r.Header.Set("X-Amz-S3session-Token", c.SessionToken)
	}
	return v4.NewSigner().SignHTTP(r.Context(), c, r, hash, s.service, s.region, time.Now(), func(o *v4.SignerOptions) {
		o.DisableURIPathEscaping = true // the path is escaped already, and S3 expects it escaped once
		o.DisableSessionToken = session
	})
}

// express makes the signer use sessions, which a directory bucket requires.
func (s *signer) express(bucket *store) {
	open := *s
	open.service = "s3express"
	s.credentials = aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		return bucket.newSession(ctx, &open)
	}), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute })
	s.service, s.account = "s3express", &open
}
