package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
)

const (
	elasticsearchVersion = "8.19.7"
	// testArtifact is the distribution that Elasticsearch publishes for integration tests: the server
	// without most modules and without a JDK.
	testArtifact       = "org.elasticsearch.distribution.integ-test-zip:elasticsearch"
	testArtifactSHA256 = "cb7f86fb6e68e85ef6f531ae5c68458ecfe42371150403b22b2ed21381581cbb"
	elasticDownloads   = "https://artifacts.elastic.co/downloads/elasticsearch"
)

// distribution is an unpacked Elasticsearch.
type distribution struct {
	home string
	java string // home of the Java that runs it; "" is the bundled one
	// product is the name of the program; "" for the default release of Elasticsearch.
	product string
}

// findDistribution returns the Maven artifact if Maven and a suitable Java are installed. Otherwise it returns
// Elastic's release archive.
func findDistribution(ctx context.Context, h *Host) (distribution, error) {
	c, err := OpenCache(h.Progress)
	if err != nil {
		return distribution{}, err
	}
	d, mavenErr := mavenDistribution(ctx, c, h)
	if mavenErr == nil {
		return d, nil
	}
	if ctx.Err() != nil {
		return distribution{}, mavenErr
	}
	d, elasticErr := elasticDistribution(ctx, c, elasticDownloads)
	if elasticErr == nil {
		return d, nil
	}
	return distribution{}, fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(
		fmt.Errorf("from Maven: %w", mavenErr), fmt.Errorf("from Elastic: %w", elasticErr)))
}

func mavenDistribution(ctx context.Context, c *Cache, h *Host) (distribution, error) {
	java, err := JavaHome(ctx, h.Account)
	if err != nil {
		return distribution{}, err
	}
	a := artifact{
		file:   "elasticsearch-" + elasticsearchVersion + "-integ-test.zip",
		sha256: testArtifactSHA256,
		fetch: func(ctx context.Context, path string) error {
			return searchRelease{product: "elasticsearch", version: elasticsearchVersion, artifact: testArtifact}.copy(ctx, h, path)
		},
	}
	dir, err := c.unpacked(ctx, a, unpackZip)
	if err != nil {
		return distribution{}, err
	}
	return distribution{home: elasticsearchHome(dir), java: java}, nil
}

// elasticDistribution downloads the release archive, which includes a JDK.
func elasticDistribution(ctx context.Context, c *Cache, base string) (distribution, error) {
	file, err := elasticArchive(runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return distribution{}, err
	}
	url := base + "/" + file
	dir, err := c.unpacked(ctx, artifact{file: file, fetch: c.download(url, url+".sha512")}, unpackTarGz)
	if err != nil {
		return distribution{}, err
	}
	return distribution{home: elasticsearchHome(dir)}, nil
}

// elasticArchive returns the name of Elastic's release archive for a platform.
func elasticArchive(goos, goarch string) (string, error) {
	arch, known := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[goarch]
	if !known || goos != "linux" && goos != "darwin" {
		return "", fmt.Errorf("no release archive for %s/%s", goos, goarch)
	}
	return "elasticsearch-" + elasticsearchVersion + "-" + goos + "-" + arch + ".tar.gz", nil
}

func elasticsearchHome(unpacked string) string {
	return filepath.Join(unpacked, "elasticsearch-"+elasticsearchVersion)
}

// has reports whether the distribution contains a module, and so knows its settings.
func (d distribution) has(module string) bool {
	_, err := os.Stat(filepath.Join(d.home, "modules", module))
	return err == nil
}
