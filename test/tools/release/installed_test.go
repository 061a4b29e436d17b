package main

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// released returns the release in LANTERNIST_RELEASE, with the version that its program prints.
func released(t *testing.T) *product {
	t.Helper()
	dir := os.Getenv("LANTERNIST_RELEASE")
	printed := mustRun(t, dir, filepath.Join(dir, "bin", "linux-"+runtime.GOARCH, "lanternist"), "version")
	return &product{out: dir, version: strings.Fields(printed)[1]}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("want %q in:\n%s", part, text)
	}
}

func TestReleaseHasChecksumsAndOneVersion(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_RELEASE", "make release-test")
	p := released(t)
	checked, name := mustRun(t, p.out, "sha256sum", "--check", "SHA256SUMS"), p.name("linux", runtime.GOARCH)
	chart := "lanternist-chart-" + p.version + ".tgz"
	for _, file := range []string{
		name + ".tar.gz", name + ".cdx.json", name + ".oci.tar", chart, "lanternist-client-" + p.version + ".tgz",
		pythonVersion(p.version) + "-py3-none-any.whl", strings.ReplaceAll(p.version, "-", "~") + "_" + runtime.GOARCH + ".deb",
	} {
		contains(t, checked, file+": OK")
	}
	contains(t, mustRun(t, p.out, devstack.Helm(t), "show", "chart", chart), "\nversion: "+p.version)
}

func TestReleaseOfClientsInstalls(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_RELEASE", "make release-test")
	p, dir := released(t), t.TempDir()
	mustRun(t, dir, "npm", "install", "--prefix=.", "--no-audit", filepath.Join(p.out, "lanternist-client-"+p.version+".tgz"))
	contains(t, mustRun(t, dir, "npm", "list"), "@lanternist/client@"+p.version)
	contains(t, mustRun(t, dir, "node", "-e", `import("@lanternist/client").then(m => console.log(Object.keys(m)))`), "Lanternist")

	version, python := pythonVersion(p.version), filepath.Join(dir, "venv/bin/python")
	mustRun(t, dir, "python3", "-m", "venv", "venv")
	mustRun(t, dir, python, "-m", "pip", "install", "--no-compile", filepath.Join(p.out, "lanternist-"+version+"-py3-none-any.whl"))
	contains(t, mustRun(t, dir, python, "-c", `import lanternist, importlib.metadata as m; print(m.version("lanternist"))`), version)
}

// containerConfig listens on loopback, because a container in a chroot has the network of the machine.
const containerConfig = `
source: {url: "${DATABASE_URL}", tables: [public.notes]}
postgres: {url: "${DATABASE_URL}"}
journal: {dir: /var/lib/lanternist/journal}
mirror: {dir: /var/lib/lanternist/mirror}
control: {dir: /var/lib/lanternist/control}
http: {listen: %q}
views: [notes.yaml]
`

func TestReleaseImageServesADocument(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_RELEASE", "make release-test")
	p, dir := released(t), t.TempDir()
	if _, err := exec.LookPath("buildah"); err != nil || os.Geteuid() != 0 {
		t.Fatal("run this test as root, after: apt-get install buildah")
	}
	storage := []string{"--storage-driver=vfs", "--root=" + dir + "/root", "--runroot=" + dir + "/run"}
	buildah := func(args ...string) string { return mustRun(t, dir, "buildah", slices.Concat(storage, args)...) }
	archive := filepath.Join(p.out, p.name("linux", runtime.GOARCH)+".oci.tar")
	id := buildah("pull", "--quiet", "docker-archive:"+archive)
	buildah("rmi", imageName+":"+p.version)
	contains(t, buildah("pull", "--quiet", "oci-archive:"+archive), id)
	container := buildah("from", "--pull-never", imageName+":"+p.version)
	var image struct{ OCIv1 struct{ Config imageConfig } }
	must(t, json.Unmarshal([]byte(buildah("inspect", container)), &image))
	contains(t, buildah("run", "--isolation=chroot", container, "/lanternist", "version"), "lanternist "+p.version+" ")

	root := buildah("mount", container)
	certificates, err := os.ReadFile(root + "/etc/ssl/certs/ca-certificates.crt")
	if err != nil || !x509.NewCertPool().AppendCertsFromPEM(certificates) {
		t.Errorf("the image has no CAs: %v", err)
	}
	db := devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	db.Exec("CREATE TABLE notes (id int PRIMARY KEY, body text)", "INSERT INTO notes VALUES (1, 'from a container')")
	address := harness.Address(t)
	config := fmt.Sprintf(containerConfig, address)
	view := "{view: notes, from: public.notes, fields: {id: , body: }, search: {}}"
	must(t, os.WriteFile(root+"/etc/lanternist/lanternist.yaml", []byte(config), 0o644))
	must(t, os.WriteFile(root+"/etc/lanternist/notes.yaml", []byte(view), 0o644))

	// The profile is a file that the daemon creates in /tmp.
	daemon := harness.Start(t, harness.Command{Binary: "buildah", Args: slices.Concat(storage,
		[]string{"run", "--isolation=chroot", "--env=DATABASE_URL=" + db.URL(), "--env=TZ=Asia/Kathmandu", container, "--"},
		image.OCIv1.Config.Entrypoint, image.OCIv1.Config.Cmd, []string{"--cpu-profile=/tmp/profile"})})
	t.Cleanup(func() {
		must(t, daemon.Signal(syscall.SIGTERM))
		<-daemon.Ended() // buildah kills the container, and reports that as an error
	})
	var document string
	devstack.Eventually(t, 2*time.Minute, func() (err error) {
		document, err = output(t.Context(), dir, "curl", "--fail", "--silent", "--noproxy", "*", "http://"+address+"/v1/views/notes/1")
		return err
	})
	contains(t, document, "from a container")
	contains(t, daemon.Log(), "+05:45")
	created, err := os.Stat(root + "/tmp/profile")
	must(t, err)
	if user := created.Sys().(*syscall.Stat_t).Uid; user != imageUser {
		t.Errorf("the daemon runs as user %d", user)
	}
}
