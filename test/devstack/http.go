package devstack

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"

	"github.com/lanternist/lanternist/internal/servers"
)

// Answer is a complete answer to an HTTP request.
type Answer struct {
	Code   int
	Status string // such as "200 OK"
	Body   []byte
}

// Exchange sends a request and reads the whole answer, whatever its status. The header and the body may be nil.
func Exchange(ctx context.Context, client *http.Client, method, url string, header http.Header, body io.Reader) (Answer, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return Answer{}, err
	}
	maps.Copy(req.Header, header)
	res, err := client.Do(req)
	if err != nil {
		return Answer{}, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	return Answer{res.StatusCode, res.Status, text}, err
}

// callJSON sends body as JSON, unless it is nil. It returns the answer, and an error for any status but 200.
func callJSON(ctx context.Context, method, url string, body any) ([]byte, error) {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return nil, err
		}
	}
	a, err := Exchange(ctx, servers.HTTPClient, method, url, nil, &encoded)
	if err == nil && a.Code != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, url, a.Status, a.Body)
	}
	return a.Body, err
}
