package kubernetes

import (
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/goleak"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/pagetest"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	configFile = "lanternist.yaml"
	viewFile   = "views/orders.yaml"
	queue      = "events: {consumers: {work: {types: [orders.updated], queue: {}}}}\n"
)

var shapes = map[string]string{"single": "--set=cluster=false,replicas=1", "cluster": "--set=cluster=true,replicas=2"}

// allValues sets the optional values. Each has a text that begins with "my-".
var allValues = []string{
	"--set=imagePullSecrets[0].name=my-login,serviceAccountName=my-account,persistence.storageClass=my-class",
	"--set=env[0].name=A,env[0].value=my-value,volumes[0].name=tls,volumes[0].secret.secretName=my-tls",
	"--set=volumeMounts[0].name=tls,volumeMounts[0].mountPath=/my-path,nodeSelector.pool=my-pool,tolerations[0].key=my-taint",
	"--set=podLabels.a=my-label,podAnnotations.a=my-note,service.annotations.a=my-service,files.a=my-file",
	`--set-json=affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "my-zone", "labelSelector": {}}]}}`,
}

// filesOf returns the files that a page of the manual writes.
func filesOf(t *testing.T, name string) map[string]string {
	t.Helper()
	page, err := pagetest.Read("../../docs/" + name)
	must(t, err)
	files := map[string]string{}
	for _, b := range page.Blocks {
		if b.Title != "" {
			files[b.Title] = b.Text
		}
	}
	return files
}

// chart runs Helm in a folder with the files of the guide.
type chart struct {
	t               *testing.T
	helm, path, dir string
	flags, env      []string
}

func newChart(t *testing.T, flags ...string) *chart {
	t.Helper()
	path, err := filepath.Abs("chart")
	must(t, err)
	testplan.DependsOn(t, path)
	c := &chart{t: t, helm: devstack.Helm(t), path: path, dir: t.TempDir()}
	c.env = []string{"HOME=" + c.dir, "HELM_NAMESPACE=shop"} // no kubeconfig of the user
	c.flags = append([]string{"--values=values.yaml", "--set-file=config=" + configFile, "--set-file=views.orders=" + viewFile}, flags...)
	must(t, os.Mkdir(filepath.Join(c.dir, "views"), 0o755))
	for name, text := range filesOf(t, "guides/kubernetes.md") {
		must(t, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644))
	}
	return c
}

func (c *chart) edit(file, old, replacement string) {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, file))
	must(c.t, err)
	contains(c.t, string(text), old)
	must(c.t, os.WriteFile(filepath.Join(c.dir, file), []byte(strings.Replace(string(text), old, replacement, 1)), 0o644))
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

func (c *chart) try(args ...string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), c.helm, args...)
	cmd.Dir, cmd.Env = c.dir, c.env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *chart) run(args ...string) string {
	c.t.Helper()
	out, err := c.try(args...)
	if err != nil {
		c.t.Fatalf("helm %v: %v\n%s", args, err, out)
	}
	return out
}

// args returns the arguments of a command that takes the chart and its values.
func (c *chart) args(command string, flags ...string) []string {
	return slices.Concat([]string{command, "lanternist", c.path}, c.flags, flags)
}

func (c *chart) template(flags ...string) string {
	c.t.Helper()
	return c.run(append(c.args("template", flags...), "--set=image.tag=test", "--kube-version=1.26.0")...)
}

// render returns the resources by kind.
func (c *chart) render(flags ...string) map[string]resource {
	c.t.Helper()
	all := map[string]resource{}
	for _, r := range c.resources(flags...) {
		all[r.Kind] = r
	}
	return all
}

// hooks returns the hooks of an event, in the order in which Helm runs them.
func (c *chart) hooks(event string, flags ...string) []resource {
	c.t.Helper()
	hooks := slices.DeleteFunc(c.resources(flags...), func(r resource) bool {
		return !slices.Contains(strings.Split(r.Metadata.Annotations["helm.sh/hook"], ","), event)
	})
	weight := func(r resource) int {
		n, err := strconv.Atoi(cmp.Or(r.Metadata.Annotations["helm.sh/hook-weight"], "0"))
		must(c.t, err)
		return n
	}
	slices.SortFunc(hooks, func(a, b resource) int {
		return cmp.Or(weight(a)-weight(b), cmp.Compare(a.Metadata.Name, b.Metadata.Name))
	})
	return hooks
}

func (c *chart) resources(flags ...string) (all []resource) {
	c.t.Helper()
	for decoder := yaml.NewDecoder(strings.NewReader(c.template(flags...))); ; {
		var r resource
		err := decoder.Decode(&r)
		if errors.Is(err, io.EOF) {
			return all
		}
		must(c.t, err)
		all = append(all, r)
	}
}

// resource has the fields of all kinds that the tests read.
type resource struct {
	Kind     string
	Metadata struct {
		Name        string
		Annotations map[string]string
	}
	Data map[string]string
	Spec struct {
		Replicas int
		Template struct {
			Metadata struct{ Annotations map[string]string }
			Spec     struct{ Containers []container }
		}
	}
}

func (r resource) container() container { return r.Spec.Template.Spec.Containers[0] }

type container struct {
	Args    []string
	EnvFrom []struct {
		SecretRef struct{ Name string } `yaml:"secretRef"`
	} `yaml:"envFrom"`
	Env []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef struct {
				FieldPath string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports        []struct{ Name string }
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
