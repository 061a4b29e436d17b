package devstack

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
)

const meilisearchVersion = "1.5.1"

// StartMeilisearch starts a Meilisearch from conda-forge. It needs no key, and sends no analytics.
func StartMeilisearch(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	installed, err := servers.CondaPackage(ctx, h, "meilisearch", meilisearchVersion)
	if err != nil {
		return nil, err
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "meilisearch",
		Command: func(ports []int) *exec.Cmd {
			return exec.Command(filepath.Join(installed, "bin", "meilisearch"),
				"--no-analytics", "--http-addr", servers.Loopback(ports[0]), "--log-level", "WARN")
		},
		Ready: answers("/health", "available"),
	})
}

// Meilisearch is the URL of a server.
type Meilisearch string

// Change sends a request that creates a task, and waits until the task has ended.
func (m Meilisearch) Change(ctx context.Context, method, path string, request any) error {
	var task struct {
		TaskUID int
		Status  string
		Error   struct{ Message string }
	}
	if err := m.Call(ctx, method, path, request, &task); err != nil {
		return err
	}
	for task.Status == "enqueued" || task.Status == "processing" {
		if err := backoff.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
		if err := m.Call(ctx, http.MethodGet, fmt.Sprint("/tasks/", task.TaskUID), nil, &task); err != nil {
			return err
		}
	}
	if task.Status != "succeeded" {
		return fmt.Errorf("%s %s: %s: %s", method, path, task.Status, task.Error.Message)
	}
	return nil
}

// Call sends a request as JSON, and decodes the answer.
func (m Meilisearch) Call(ctx context.Context, method, path string, request, into any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	header := http.Header{"Content-Type": {"application/json"}}
	header.Set("Accept-Encoding", "identity") // a compressed answer has two packets, and the second waits 40 ms
	a, err := Exchange(ctx, http.DefaultClient, method, string(m)+path, header, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if a.Code >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %s", method, path, a.Status, a.Body)
	}
	return json.Unmarshal(a.Body, into)
}
