package kubernetes

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// installation is a release of Helm on an API server.
type installation struct {
	*chart
	server    *devstack.APIServer
	namespace string
}

func (i installation) get(group, name string) string {
	i.t.Helper()
	text, err := i.server.Call(i.t.Context(), http.MethodGet, group+"/namespaces/"+i.namespace+"/"+name, "")
	must(i.t, err)
	return text
}

// runWithJob runs Helm, and marks the Job that it creates as complete, because the server has no controllers.
func (i installation) runWithJob(job string, args ...string) string {
	i.t.Helper()
	const complete = `{"status": {"startTime": %[1]q, "completionTime": %[1]q, "succeeded": 1,
		"conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}`
	ended := make(chan string, 1)
	go func() {
		out, err := i.try(args...)
		if err != nil {
			i.t.Errorf("helm %v: %v\n%s", args, err, out)
		}
		ended <- out
		close(ended)
	}()
	i.t.Cleanup(func() { <-ended })
	ctx, path := i.t.Context(), "/apis/batch/v1/namespaces/"+i.namespace+"/jobs/lanternist-"+job
	devstack.Eventually(i.t, time.Minute, func() error {
		if text, err := i.server.Call(ctx, http.MethodGet, path, ""); err != nil || strings.Contains(text, "completionTime") {
			return errors.Join(errors.New("no new Job"), err)
		}
		_, err := i.server.Call(ctx, http.MethodPatch, path+"/status", fmt.Sprintf(complete, time.Now().Format(time.RFC3339)))
		return err
	})
	return <-ended
}

func TestReleaseOnAnAPIServer(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_RELEASE", "make release-test")
	dir := os.Getenv("LANTERNIST_RELEASE")
	printed, err := exec.Command(harness.Binary(t), "version").Output()
	must(t, err)
	version, server := strings.Fields(string(printed))[1], devstack.Kubernetes(t)
	for shape, flag := range shapes {
		t.Run(shape, func(t *testing.T) {
			_, err := server.Call(t.Context(), http.MethodPost, "/api/v1/namespaces",
				fmt.Sprintf(`{"metadata": {"name": %q, "labels": {"pod-security.kubernetes.io/warn": "restricted"}}}`, shape))
			must(t, err)
			i := installation{newChart(t, append([]string{flag}, allValues...)...), server, shape}
			i.path = filepath.Join(dir, "lanternist-chart-"+version+".tgz")
			i.env = append(i.env, "HELM_NAMESPACE="+shape,
				"HELM_KUBEAPISERVER="+server.URL, "HELM_KUBECAFILE="+server.CAFile, "HELM_KUBETOKEN="+server.Token)
			i.run(append([]string{"lint", "--strict", "--kube-version=1.26.0", i.path}, i.flags...)...)
			expect := func(out, view string, set ...string) {
				t.Helper()
				if strings.Contains(strings.ToLower(out), "warn") {
					t.Errorf("Helm warns:\n%s", out)
				}
				contains(t, i.get("/api/v1", "configmaps/lanternist"), view)
				contains(t, i.get("/apis/apps/v1", "statefulsets/lanternist"), set...)
			}
			image := `/lanternist:` + version + `"`

			expect(i.run(i.args("upgrade", "--install")...), "{name: }", image)
			i.edit(viewFile, "{name: }", "{country: }")
			expect(i.runWithJob("apply", i.args("upgrade")...), "{country: }", image)
			expect(i.runWithJob("apply", i.args("upgrade", "--set=image.tag=next")...), "{country: }", "/lanternist:next")
			expect(i.runWithJob("apply", "rollback", "lanternist", "1"), "{name: }", image)
			out := i.runWithJob("maintenance", "upgrade", "lanternist", i.path, "--reuse-values", "--set=maintenance={remove,--yes}")
			expect(out, "{name: }", `"spec":{"replicas":0`)

			t.Log("the server does check the security of pods")
			contains(t, i.runWithJob("apply", i.args("upgrade", "--set=podSecurityContext.runAsNonRoot=false")...), "Warning", "PodSecurity")
			i.run("uninstall", "lanternist")
		})
	}
}
