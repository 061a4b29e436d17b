package httpapi

import (
	"net/http"
	"testing"
)

func TestClusterRoutesWithoutCluster(t *testing.T) {
	w := newWorld(t, nil)
	w.get("/v1/cluster").want(t, http.StatusNotImplemented)
	w.do(http.MethodPost, "/v1/cluster/step-down").want(t, http.StatusNotImplemented)
	if status := into[map[string]any](t, w.get("/v1/status").want(t, http.StatusOK)); status["cluster"] != nil {
		t.Errorf("the status has a cluster: %v", status["cluster"])
	}
}

// idleNode is a Node whose methods must not be called.
type idleNode struct{ Node }
