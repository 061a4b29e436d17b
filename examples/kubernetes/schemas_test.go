package kubernetes

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// validatorPackages are kubernetes-validate, which contains the schemas, and the libraries that it needs.
var validatorPackages = strings.Fields(`
	kubernetes-validate==1.37.0 attrs==26.1.0 importlib_resources==7.1.0 jsonschema==4.26.0
	jsonschema-specifications==2025.9.1 packaging==26.4 PyYAML==6.0.5 referencing==0.37.0 rpds-py==2026.9.1
	typing_extensions==4.16.0`)

// validator validates its input for the chart's oldest version of Kubernetes, and a new one. It calls the library,
// because the package's command only warns of an unknown kind.
const validator = `
import sys, yaml, kubernetes_validate
for resource in yaml.safe_load_all(sys.stdin):
    for version in ("1.26", "1.37"):
        try:
            kubernetes_validate.validate(resource, version, strict=True)
        except Exception as e:
            sys.exit(f"{resource['kind']} in {version}: {getattr(e, 'message', e)}")
`

func TestSchemas(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	python := devstack.Virtualenv(t, "kubernetes-validate", validatorPackages...)
	chart := newChart(t, allValues...)
	manifest := chart.template("--set=apply.prepare=true")
	edited := func(old, replacement string) string { return strings.Replace(manifest, old, replacement, 1) }
	for _, c := range []struct{ name, text, refusal string }{
		{"manifest", manifest, ""},
		{"job", chart.template(shapes["single"], "--set=maintenance={remove}"), ""},
		{"key of the pod in the container", edited("args: [run]", "terminationGracePeriodSeconds: 60"), "'terminationGracePeriodSeconds' was unexpected"},
		{"unknown kind", edited("kind: Service", "kind: Servise"), "Couldn't find schema"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), python, "-c", validator)
			cmd.Stdin = strings.NewReader(c.text)
			out, err := cmd.CombinedOutput()
			if (err != nil) != (c.refusal != "") || !strings.Contains(string(out), c.refusal) {
				t.Errorf("got %v: %s\nwant refusal %q", err, out, c.refusal)
			}
		})
	}
}
