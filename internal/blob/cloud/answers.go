package cloud

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/lanternist/lanternist/internal/outgoing"
)

var errForeignAnswer = errors.New("the answer is not that of a blob store; see that the URL is right, and that no proxy answers in its place")

// withoutPanic calls gocloud, which dereferences nil if an answer of Azure lacks a header or an element.
func withoutPanic[T any](call func() (T, error)) (_ T, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%w (%v)", errForeignAnswer, reason)
		}
	}()
	return call()
}

// clientOver returns the client for a cloud's library.
func clientOver(transport http.RoundTripper) *http.Client {
	client := outgoing.WatchedClient(transport)
	client.Transport = checkedAnswers{client.Transport}
	return client
}

// checkedAnswers handles the answers that the libraries get wrong.
type checkedAnswers struct{ next http.RoundTripper }

func (t checkedAnswers) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.next.RoundTrip(r)
	if err != nil || answer.StatusCode/100 != 2 {
		return answer, err
	}
	if cancel, ok := r.Context().Value(downloadKey{}).(context.CancelCauseFunc); ok {
		answer.Body = cancellingBody{answer.Body, cancel}
	}
	if r.URL.Query().Has("list-type") {
		if err := checkList(answer); err != nil {
			return nil, err
		}
	}
	return answer, nil
}

// listBytesMax limits the answer to a list request. A page of the longest keys is much smaller.
const listBytesMax = 64 << 20

// checkList returns an error unless an answer of S3 is a list. The library would take any other page for an empty one.
func checkList(answer *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(answer.Body, listBytesMax))
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return err
	}
	var list struct{ Name, IsTruncated *struct{} }
	if xml.Unmarshal(body, &list) != nil || list.Name == nil && list.IsTruncated == nil {
		return errForeignAnswer
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	return nil
}

// downloadKey is the key of the function that cancels the context of a download.
type downloadKey struct{}

// cancellingBody cancels its download at the first error. Google's library would send the request again without end.
type cancellingBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b cancellingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		b.cancel(err)
	}
	return n, err
}
