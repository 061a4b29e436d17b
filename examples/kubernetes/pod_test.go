package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// resource has the fields of all kinds that the tests read.
type resource struct {
	Kind       string
	Metadata   struct{ Name string }
	Data       map[string]string
	StringData map[string]string `yaml:"stringData"`
	Spec       struct {
		Replicas int
		Template struct {
			Spec struct{ Containers []container }
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name, Value string
		ValueFrom   struct {
			SecretKeyRef struct{ Name, Key string } `yaml:"secretKeyRef"`
			FieldRef     struct {
				FieldPath string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name          string
		ContainerPort int `yaml:"containerPort"`
	}
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
	Startup   probe `yaml:"startupProbe"`
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
}

type probe struct {
	HTTPGet struct{ Path, Port string } `yaml:"httpGet"`
}

// resources returns the resources of a file by kind.
func resources(t *testing.T, file string) map[string]resource {
	t.Helper()
	all := map[string]resource{}
	for decoder := yaml.NewDecoder(strings.NewReader(read(t, file))); ; {
		var r resource
		err := decoder.Decode(&r)
		if errors.Is(err, io.EOF) {
			return all
		}
		must(t, err)
		all[r.Kind] = r
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pod runs the manifest's container as a process. The mount paths become temporary directories.
type pod struct {
	container
	t        *testing.T
	name     string
	binary   string
	secret   resource
	files    map[string]string // the data of the ConfigMap
	mounts   map[string]string // directories by volume name
	address  string
	local    []string // pairs of a text of the manifest and its replacement
	versions int      // of the ConfigMap, so far
}

// newPods returns the pods of the StatefulSet. They share the Secret and the ConfigMap.
func newPods(t *testing.T) (pods []*pod) {
	t.Helper()
	all, program := resources(t, manifestFile), devstack.Binary(t)
	set := all["StatefulSet"]
	for i := range set.Spec.Replicas {
		p := &pod{
			container: set.Spec.Template.Spec.Containers[0], name: fmt.Sprint(set.Metadata.Name, "-", i),
			t: t, binary: program, secret: all["Secret"], files: all["ConfigMap"].Data, mounts: map[string]string{},
		}
		for _, mount := range p.VolumeMounts {
			p.mounts[mount.Name] = t.TempDir()
			p.local = append(p.local, mount.MountPath, p.mounts[mount.Name])
		}
		p.mountConfigMap()
		pods = append(pods, p)
	}
	return pods
}

// podIP is the address of all pods. They differ in their ports.
const podIP = "127.0.0.1"

// listenLocally replaces the addresses in the ConfigMap with a free port of the loopback interface.
func (p *pod) listenLocally() {
	p.t.Helper()
	listener, err := new(net.ListenConfig).Listen(p.t.Context(), "tcp", podIP+":0")
	must(p.t, err)
	p.address = listener.Addr().String()
	must(p.t, listener.Close())
	port, free := ":"+strconv.Itoa(p.Ports[0].ContainerPort), strings.TrimPrefix(p.address, podIP)
	pairs := []string{"listen: 0.0.0.0" + port, "listen: " + p.address, "address: http://${POD_IP}" + port, "address: http://${POD_IP}" + free}
	for _, needed := range []string{pairs[0], pairs[2]} {
		if !strings.Contains(p.files["lanternist.yaml"], needed) {
			p.t.Fatalf("the configuration lacks %q, so probes or other pods do not reach the daemon", needed)
		}
	}
	p.local = append(p.local, pairs...)
	p.mountConfigMap()
}

func (p *pod) localized(text string) string { return strings.NewReplacer(p.local...).Replace(text) }

// mountConfigMap writes the files as the kubelet does. Each is a link into ..data, which is a link to the directory of
// the current version. The directory of the previous version is removed.
func (p *pod) mountConfigMap() {
	p.t.Helper()
	in := func(names ...string) string { return filepath.Join(p.mounts["config"], filepath.Join(names...)) }
	previous, current := fmt.Sprint("..version_", p.versions), fmt.Sprint("..version_", p.versions+1)
	p.versions++
	must(p.t, os.Mkdir(in(current), 0o755))
	for name, text := range p.files {
		must(p.t, os.WriteFile(in(current, name), []byte(p.localized(text)), 0o444))
		if err := os.Symlink(filepath.Join("..data", name), in(name)); !errors.Is(err, os.ErrExist) {
			must(p.t, err)
		}
	}
	must(p.t, os.Symlink(current, in("..data_tmp")))
	must(p.t, os.Rename(in("..data_tmp"), in("..data")))
	must(p.t, os.RemoveAll(in(previous)))
}

// command returns the program with the container's environment. TMPDIR does not exist, because the root file system of
// the container is read-only.
func (p *pod) command(c container, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), p.binary, args...)
	cmd.Dir, cmd.Env = p.mounts["state"], []string{"TMPDIR=" + filepath.Join(p.mounts["config"], "missing")}
	for _, variable := range c.Env {
		value := p.localized(variable.Value)
		if ref := variable.ValueFrom.SecretKeyRef; ref.Name == p.secret.Metadata.Name {
			value = p.secret.StringData[ref.Key]
		}
		if path := variable.ValueFrom.FieldRef.FieldPath; path != "" {
			value = map[string]string{"metadata.name": p.name, "status.podIP": podIP}[path]
		}
		cmd.Env = append(cmd.Env, variable.Name+"="+value)
	}
	return cmd
}

// run runs a command to its end, and expects an exit code and a part of its output.
func (p *pod) run(c container, code int, part string, args ...string) {
	p.t.Helper()
	cmd := p.command(c, args...)
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), part) {
		p.t.Fatalf("lanternist %v: %v\n%s\nwant exit code %d and %q", args, err, out, code, part)
	}
}

// start starts the daemon. The result stops it as the kubelet does.
func (p *pod) start() (stop func()) {
	p.t.Helper()
	cmd := p.command(p.container, p.Args...)
	cmd.Stderr = p.t.Output()
	must(p.t, cmd.Start())
	p.t.Cleanup(func() { _ = cmd.Wait() }) // after a failure, the end of the test's context has killed it
	return func() {
		p.t.Helper()
		must(p.t, cmd.Process.Signal(syscall.SIGTERM))
		must(p.t, cmd.Wait())
	}
}

// get returns an error unless the answer has the status and contains part. The request names the pod's IP address as
// its host, like those of the kubelet.
func (p *pod) get(path, apiToken string, status int, part string) error {
	request, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, "http://"+p.address+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Host, request.Close = "192.0.2.7:8080", true
	if apiToken != "" {
		request.Header.Set("Authorization", "Bearer "+apiToken)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode != status || !strings.Contains(string(body), part)) {
		err = fmt.Errorf("GET %s: %d %s, want %d and %q", path, response.StatusCode, body, status, part)
	}
	return err
}
