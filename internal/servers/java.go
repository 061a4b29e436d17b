package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// oldestJava is the oldest version that runs Elasticsearch 8.
const oldestJava = 17

// JavaHome returns the home of a Java that runs Elasticsearch, from ES_JAVA_HOME, JAVA_HOME or the PATH.
func JavaHome(ctx context.Context, acc *Account) (string, error) {
	var reasons []error
	for _, candidate := range javaCandidates(ctx) {
		major, err := javaMajor(ctx, candidate)
		switch {
		case err != nil:
			reasons = append(reasons, fmt.Errorf("java in %s: %w", candidate, err))
		case major < oldestJava:
			reasons = append(reasons, fmt.Errorf("java in %s is version %d, %d or later is needed", candidate, major, oldestJava))
		case !acc.CanReach(candidate):
			reasons = append(reasons, fmt.Errorf("java in %s cannot be reached by user %s", candidate, acc.Name))
		default:
			return candidate, nil
		}
	}
	if len(reasons) == 0 {
		return "", errors.New("no java in ES_JAVA_HOME, JAVA_HOME or the PATH")
	}
	return "", errors.Join(reasons...)
}

func javaCandidates(ctx context.Context) []string {
	var homes []string
	for _, variable := range []string{"ES_JAVA_HOME", "JAVA_HOME"} {
		if home := os.Getenv(variable); home != "" {
			homes = append(homes, home)
		}
	}
	if runtime.GOOS == "darwin" { // java in the PATH is only a stub there
		if out, err := exec.CommandContext(ctx, "/usr/libexec/java_home").Output(); err == nil {
			homes = append(homes, strings.TrimSpace(string(out)))
		}
	}
	if path, err := exec.LookPath("java"); err == nil {
		if path, err = filepath.EvalSymlinks(path); err == nil {
			homes = append(homes, filepath.Dir(filepath.Dir(path)))
		}
	}
	return homes
}

var javaVersionLine = regexp.MustCompile(`version "(\d+)`)

// javaMajor returns the major version of a Java. For Java 8 and older, it returns 1.
func javaMajor(ctx context.Context, home string) (int, error) {
	out, err := exec.CommandContext(ctx, filepath.Join(home, "bin", "java"), "-version").CombinedOutput()
	if err != nil {
		return 0, err
	}
	match := javaVersionLine.FindSubmatch(out)
	if match == nil {
		return 0, fmt.Errorf("no version in %q", out)
	}
	return strconv.Atoi(string(match[1]))
}

// JavaProgram returns the home of a Java, and a folder with the jar files of Maven artifacts and of everything that
// they need. Artifacts are given as GROUP:ARTIFACT:VERSION. The first call copies them into the cache, under the name
// of the first.
func JavaProgram(ctx context.Context, h *Host, artifacts ...string) (home, libraries string, err error) {
	if home, err = JavaHome(ctx, h.Account); err == nil {
		libraries, err = mavenLibraries(ctx, h, artifacts)
	}
	if err != nil {
		return "", "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return home, libraries, nil
}

func mavenLibraries(ctx context.Context, h *Host, artifacts []string) (string, error) {
	maven, err := exec.LookPath("mvn")
	if err != nil {
		return "", err
	}
	var dependencies strings.Builder
	for _, artifact := range artifacts {
		p := strings.Split(artifact, ":")
		fmt.Fprintf(&dependencies, "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>", p[0], p[1], p[2])
	}
	first := strings.Split(artifacts[0], ":")
	return h.CachedFolder(first[1]+"-"+first[2], func(dir string) error {
		pom := `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
<groupId>lanternist</groupId><artifactId>libraries</artifactId><version>1</version><packaging>pom</packaging>
<dependencies>` + dependencies.String() + `</dependencies></project>`
		if err := writeFile(filepath.Join(dir, "pom.xml"), strings.NewReader(pom), 0); err != nil {
			return err
		}
		h.Progress("copying " + artifacts[0] + " with Maven (once)")
		cmd := exec.Command(maven, "-B", "-q", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+dir)
		cmd.Dir = dir
		return h.Run(ctx, cmd)
	})
}
