package devstack

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
)

// The embedding model that [Model] and [StartModel] serve. It refuses texts of more than 512 tokens.
const (
	ModelName       = "sentence-transformers/all-MiniLM-L6-v2"
	ModelDimensions = 384
)

const llamaVersion = "9222"

// modelConverter writes a model of Hugging Face in the format of llama.cpp.
//
//go:embed model.py
var modelConverter string

var converterPackages = []string{"gguf==0.19.0", "huggingface_hub==2.8.0", "safetensors==0.8.0"}

// Model starts a real embedding model for one test. Its URL is the base of an API in OpenAI's format. The first call
// downloads about 330 MB: llama.cpp with micromamba, and the model with Python.
func Model(t testing.TB) *OwnServer { return ownServer(t, "embedding model", StartModel) }

// StartModel is the servers.Starter of the embedding model.
func StartModel(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
	installed, err := servers.CondaPackage(ctx, h, "llama.cpp", llamaVersion, "llama.cpp=*=cpu*")
	if err != nil {
		return nil, err
	}
	file, err := modelFile(ctx, h)
	if err != nil {
		return nil, fmt.Errorf("%w: fetch %s: %w", servers.ErrUnavailable, ModelName, err)
	}
	alias := rand.Text() // distinguishes our server from another one on the same port
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "model",
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(filepath.Join(installed, "bin", "llama-server"), "--model", file, "--alias", alias, "--embeddings",
				"--host", "127.0.0.1", "--port", strconv.Itoa(ports[0]), "--threads", "1", "--parallel", "1",
				"--ctx-size", "512", "--batch-size", "512", "--ubatch-size", "512", "--cache-ram", "0")
			cmd.Env = []string{"OMP_NUM_THREADS=1"}
			return cmd
		},
		Ready:       answers("/v1/models", alias),
		URL:         modelURL,
		ReadyWithin: 3 * time.Minute,
	})
}

// modelFile returns the path of the converted model. It downloads and converts the model if that is missing.
func modelFile(ctx context.Context, h *servers.Host) (string, error) {
	const name = "model.gguf"
	sum := sha256.Sum256([]byte(ModelName + modelConverter))
	dir, err := h.CachedFolder(fmt.Sprintf("model-%x", sum[:4]), func(dir string) error {
		h.Progress("downloading and converting " + ModelName + " with Python (once)")
		environment := filepath.Join(dir, "python")
		python := filepath.Join(environment, "bin", "python")
		for _, command := range [][]string{
			{"python3", "-m", "venv", environment},
			append([]string{python, "-m", "pip", "install", "-q", "--no-compile"}, converterPackages...),
			{python, "-c", modelConverter, ModelName, filepath.Join(dir, name)},
		} {
			if err := h.Run(ctx, exec.Command(command[0], command[1:]...)); err != nil {
				return err
			}
		}
		return os.RemoveAll(environment)
	})
	return filepath.Join(dir, name), err
}

func modelURL(ports []int) string { return "http://" + servers.Loopback(ports[0]) + "/v1" }
