package servers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// searchRelease is a server with the API of Elasticsearch. It is the build that its makers publish for integration
// tests.
type searchRelease struct {
	artifact string // of Maven, without version and type
	product  string // name of the program and of the folder, without the version
	version  string
	sha256   string
	oldJava  string // a version from conda-forge, if it needs the security manager, which ended with Java 23
}

// knnPlugins are the plugins that search for vectors, by release. Elasticsearch needs none, and Maven has none for
// OpenSearch 2. The archive lacks the native libraries, so only fields with `engine: lucene` work.
var knnPlugins = map[string]searchRelease{
	"opensearch-3": {
		artifact: "org.opensearch.plugin:" + KNNPlugin, product: KNNPlugin, version: "3.6.0.0",
		sha256: "ac392ca28a39b3bf290648a422ef30cb149dda2963a9d7feb26060e932341c9a",
	},
}

// KNNPlugin is the plugin with which OpenSearch searches for vectors.
const KNNPlugin = "opensearch-knn"

// searchReleases are the releases that ElasticsearchOptions.Release names, besides the default one.
var searchReleases = map[string]searchRelease{
	"elasticsearch-9": {"org.elasticsearch.distribution.integ-test-zip:elasticsearch", "elasticsearch", "9.2.0", "bf44938a0490ba2a303d39c9cb64b38963dd08c812ce93e10816e878585bcb6b", ""},
	"opensearch-2":    {"org.opensearch.distribution.integ-test-zip:opensearch", "opensearch", "2.19.3", "760530e522de0a9f06380d4a4a43dfd83c31fa8911f41745513ce715ed5dfd03", "21"},
	"opensearch-3":    {"org.opensearch.distribution.integ-test-zip:opensearch", "opensearch", "3.6.0", "a91faa1dc1cadc78cb278b4f63847e19e1627a4e9de698e14e7efc14ee37b286", ""},
}

// findRelease returns an unpacked release. Maven downloads it.
func findRelease(ctx context.Context, h *Host, name string) (distribution, error) {
	if name == "" {
		return findDistribution(ctx, h)
	}
	r, known := searchReleases[name]
	if !known {
		return distribution{}, fmt.Errorf("no release %q", name)
	}
	c, err := OpenCache(h.Progress)
	if err != nil {
		return distribution{}, err
	}
	java, err := r.javaHome(ctx, h)
	if err != nil {
		return distribution{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	var dir string
	if plugin, has := knnPlugins[name]; has {
		dir, err = c.Folder("engine-"+r.folder()+"-knn", func(dir string) error {
			if err := r.unpack(ctx, h, c, dir); err != nil {
				return err
			}
			return plugin.unpack(ctx, h, c, filepath.Join(dir, r.folder(), "plugins", plugin.product))
		})
	} else {
		dir, err = c.unpacked(ctx, r.archive(h), unpackZip)
	}
	if err != nil {
		return distribution{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return distribution{home: filepath.Join(dir, r.folder()), java: java, product: r.product}, nil
}

func (r searchRelease) javaHome(ctx context.Context, h *Host) (string, error) {
	if r.oldJava == "" {
		return JavaHome(ctx, h.Account)
	}
	dir, err := CondaPackage(ctx, h, "openjdk", r.oldJava)
	return filepath.Join(dir, "lib", "jvm"), err
}

func (r searchRelease) folder() string { return r.product + "-" + r.version }

func (r searchRelease) archive(h *Host) artifact {
	return artifact{file: "engine-" + r.folder() + ".zip", sha256: r.sha256, fetch: func(ctx context.Context, path string) error {
		return r.copy(ctx, h, path)
	}}
}

// unpack writes the contents of the release's archive to dir.
func (r searchRelease) unpack(ctx context.Context, h *Host, c *Cache, dir string) error {
	archive, err := c.archive(ctx, r.archive(h))
	if err != nil {
		return err
	}
	if err := unpackZip(archive, dir); err != nil {
		return fmt.Errorf("unpack %s: %w", r.folder(), err)
	}
	return nil
}

// copy makes Maven copy the release to path. So the user's mirrors and proxies are used.
func (r searchRelease) copy(ctx context.Context, h *Host, path string) error {
	maven, err := exec.LookPath("mvn")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(filepath.Dir(path), "maven-*")
	if err != nil {
		return fmt.Errorf("make folder for Maven: %w", err)
	}
	defer os.RemoveAll(dir)
	h.Progress("copying " + r.product + " " + r.version + " with Maven (once)")
	cmd := exec.Command(maven, "-B", "-q", "dependency:copy", "-Dartifact="+r.artifact+":"+r.version+":zip", "-DoutputDirectory="+dir)
	cmd.Dir = dir
	if err := h.Run(ctx, cmd); err != nil {
		return fmt.Errorf("copy with Maven: %w", err)
	}
	return os.Rename(filepath.Join(dir, r.product+"-"+r.version+".zip"), path)
}

// isOpenSearch reports whether the server has the settings and variables of OpenSearch.
func (d distribution) isOpenSearch() bool { return d.product == "opensearch" }

// variable returns the name of an environment variable of the server: ES_JAVA_HOME or OPENSEARCH_JAVA_HOME for
// "JAVA_HOME".
func (d distribution) variable(name string) string {
	if d.isOpenSearch() {
		return "OPENSEARCH_" + name
	}
	return "ES_" + name
}

// program returns the path of the launcher.
func (d distribution) program() string {
	if d.isOpenSearch() {
		return filepath.Join(d.home, "bin", "opensearch")
	}
	return filepath.Join(d.home, "bin", "elasticsearch")
}

// plainSettings removes two things from the copied configuration of such a build: the settings for TLS, and logs
// outside the node's folder.
func (n node) plainSettings() error {
	if n.product == "" {
		return nil // the default release has neither
	}
	if err := os.WriteFile(n.path(filepath.Join("config", n.product+".yml")), nil, 0o600); err != nil {
		return err
	}
	file := n.path(filepath.Join("config", "jvm.options"))
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var kept strings.Builder
	for line := range strings.Lines(string(text)) {
		if !strings.Contains(line, "gc.log") {
			kept.WriteString(line)
		}
	}
	return os.WriteFile(file, []byte(kept.String()), 0o600)
}
