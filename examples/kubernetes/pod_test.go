package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/harness"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pod runs a container of the chart as a process. The mount paths become temporary directories.
type pod struct {
	container
	t        *testing.T
	name     string
	binary   string
	secret   map[string]string
	mounts   map[string]string // directories by volume name
	address  string
	versions int // of the ConfigMap, so far
}

const (
	stateDir = "/var/lib/lanternist"
	firstPod = "lanternist-0.lanternist-pods.shop.svc:8080"
)

// podIP is the address of all pods. They differ in their ports.
const podIP = "127.0.0.1"

// newPods returns the pods of the StatefulSet. They share the Secret.
func newPods(t *testing.T, all map[string]resource, secret map[string]string) (pods []*pod) {
	t.Helper()
	set, program := all["StatefulSet"], harness.Binary(t)
	for i := range set.Spec.Replicas {
		p := &pod{
			container: set.container(), name: fmt.Sprint(set.Metadata.Name, "-", i), address: harness.Address(t),
			t: t, binary: program, secret: secret,
		}
		p.mountVolumes(all)
		pods = append(pods, p)
	}
	return pods
}

// job returns the pod of the chart's Job. In it, the DNS name of the first pod leads to p.
func (p *pod) job(all map[string]resource) *pod {
	job := &pod{container: all["Job"].container(), t: p.t, name: "job", binary: p.binary, secret: p.secret, address: p.address}
	job.mountVolumes(all)
	return job
}

func (p *pod) mountVolumes(all map[string]resource) {
	p.mounts = map[string]string{}
	for _, mount := range p.VolumeMounts {
		p.mounts[mount.Name] = p.t.TempDir()
	}
	p.mountConfigMap(all)
}

// localized replaces the mount paths in a text with their directories.
func (p *pod) localized(text string) string {
	var pairs []string
	for _, mount := range p.VolumeMounts {
		pairs = append(pairs, mount.MountPath, p.mounts[mount.Name])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// mountConfigMap writes the files as the kubelet does. Each is a link into ..data, which is a link to the directory of
// the current version. The directory of the previous version is removed.
func (p *pod) mountConfigMap(all map[string]resource) {
	p.t.Helper()
	in := func(names ...string) string { return filepath.Join(p.mounts["config"], filepath.Join(names...)) }
	previous, current := fmt.Sprint("..version_", p.versions), fmt.Sprint("..version_", p.versions+1)
	p.versions++
	must(p.t, os.Mkdir(in(current), 0o755))
	for name, text := range all["ConfigMap"].Data {
		text = strings.ReplaceAll(text, stateDir, "${STATE}") // the texts of all pods stay equal
		must(p.t, os.WriteFile(in(current, name), []byte(text), 0o444))
		if err := os.Symlink(filepath.Join("..data", name), in(name)); !errors.Is(err, os.ErrExist) {
			must(p.t, err)
		}
	}
	must(p.t, os.Symlink(current, in("..data_tmp")))
	must(p.t, os.Rename(in("..data_tmp"), in("..data")))
	must(p.t, os.RemoveAll(in(previous)))
}

// command returns the program with the container's environment. All addresses become that of the pod.
func (p *pod) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), p.binary, args...)
	cmd.Dir, cmd.Env = p.mounts["state"], append(harness.CoverageEnv(), p.localized("TMPDIR=/tmp"), p.localized("STATE="+stateDir))
	if name := p.EnvFrom[0].SecretRef.Name; name != "lanternist" {
		p.t.Fatalf("there is no Secret %q", name)
	}
	for name, value := range p.secret {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	addresses := strings.NewReplacer("0.0.0.0:8080", p.address, "$(POD_IP):8080", p.address, firstPod, p.address)
	for _, variable := range p.Env {
		value := addresses.Replace(p.localized(variable.Value))
		if path := variable.ValueFrom.FieldRef.FieldPath; path != "" {
			value = map[string]string{"metadata.name": p.name, "status.podIP": podIP}[path]
		}
		if strings.HasSuffix(value, ":8080") {
			p.t.Fatalf("%s has the unknown address %s", variable.Name, value)
		}
		cmd.Env = append(cmd.Env, variable.Name+"="+value)
	}
	return cmd
}

// run runs a command to its end, and expects an exit code and a part of its output.
func (p *pod) run(code int, part string, args ...string) {
	p.t.Helper()
	cmd := p.command(args...)
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), part) {
		p.t.Fatalf("lanternist %v: %v\n%s\nwant exit code %d and %q", args, err, out, code, part)
	}
}

// start starts the daemon. The result stops it as the kubelet does.
func (p *pod) start() (stop func()) {
	p.t.Helper()
	daemon, err := harness.LaunchCmd(p.command(p.Args...), p.t.Output())
	must(p.t, err)
	p.t.Cleanup(daemon.Close)
	return func() {
		p.t.Helper()
		must(p.t, daemon.Stop(time.Minute))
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
