package reads

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestAppendReadsDocumentAtHolder(t *testing.T) {
	node := &answeringNode{answer: Answer{Status: http.StatusOK, Header: http.Header{"Lanternist-Version": {"7"}}, Body: []byte(`{"id":"a/b"}`)}}
	routes := &documentRoutes{views: &Views{node: node}}
	in := &getInput{View: "orders", ID: "a/b", After: "0/10", Wait: "1s"}
	got, err := routes.getProjected(t.Context(), in)
	must(t, err)
	if want := "/v1/views/orders/a%2Fb?after=0%2F10&wait=1s&wait_for="; node.asked != want || got.Version != "7" || string(got.Body) != `{"id":"a/b"}` {
		t.Errorf("%s is answered with %+v", node.asked, got)
	}
	node.answer = Answer{Status: http.StatusGatewayTimeout, Body: []byte(`{"status": 504, "detail": "too late", "reached": "0/5"}`)}
	_, err = routes.getProjected(t.Context(), in)
	if p, ok := errors.AsType[*route.Problem](err); !ok || p.Status != http.StatusGatewayTimeout || p.Detail != "too late" || p.Reached != "0/5" || p.Code != "timeout" {
		t.Errorf("error %+v", err)
	}
}

// answeringNode is a node that has one answer to every read.
type answeringNode struct {
	Holders
	answer Answer
	asked  string
}

func (n *answeringNode) Get(_ context.Context, target string) Answer {
	n.asked = target
	return n.answer
}
