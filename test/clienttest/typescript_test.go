package clienttest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestTypeScript builds, checks and packs the client in a copy of its folder. It then installs the package in an
// application, which is compiled with generated types and runs against the daemon.
func TestTypeScript(t *testing.T) {
	d := deploy(t)
	source, app := copyTypeScript(t), t.TempDir()
	packed := packTypeScript(t, source)

	t.Run("lint and unit tests", func(t *testing.T) {
		t.Parallel()
		npm(t, source, "run", "lint")
		npm(t, source, "test")
	})
	t.Run("application", func(t *testing.T) {
		t.Parallel()
		copyFolder(t, "testdata/typescript", app)
		npm(t, app, "install", "--offline", packed)
		d.db.Exec(readFile(t, "testdata/typescript/kinds.sql"))
		writeFile(t, filepath.Join(d.dir, "views", "kinds.yaml"), readFile(t, "testdata/typescript/kinds.yaml"))
		d.run(t, d.dir, d.binary, "apply", "--wait")
		writeFile(t, filepath.Join(app, "all.ts"), d.run(t, app, d.binary, "types", "--lang", "ts"))
		writeFile(t, filepath.Join(app, "customer.ts"), d.run(t, app, d.binary, "types", "--lang", "ts", "--rule", "customer"))
		writeFile(t, filepath.Join(app, "documents.ts"), d.run(t, app, "node", "print-documents.js"))
		writeFile(t, filepath.Join(app, "openapi.ts"), d.run(t, app, "node", "print-openapi.js"))
		writeFile(t, filepath.Join(app, "manual.ts"), manualProgram(t))
		run(t, app, nil, "node", filepath.Join(source, "node_modules", "typescript", "bin", "tsc"))
		d.run(t, app, "node", "program.js")

		run(t, app, nil, "node", "--input-type=module", "-e", `import { searchClient } from "@lanternist/client/instantsearch"`)

		// The application has needed no React so far.
		copyFolder(t, filepath.Join(source, "node_modules", "react"), filepath.Join(app, "node_modules", "react"))
		run(t, app, nil, "node", "--input-type=module", "-e", `import { useLive } from "@lanternist/client/react"`)
	})
}

func npm(t *testing.T, dir string, arguments ...string) string {
	t.Helper()
	quiet := []string{"npm_config_audit=false", "npm_config_fund=false", "npm_config_update_notifier=false", "npm_config_prefer_offline=true"}
	return run(t, dir, quiet, slices.Concat([]string{"npm"}, arguments)...)
}

// packTypeScript builds the package in a copy of its folder, and returns its file.
func packTypeScript(t *testing.T, source string) string {
	t.Helper()
	npm(t, source, "ci", "--include=dev", "--ignore-scripts")
	npm(t, source, "pack") // compiles with the strict settings
	packed, err := filepath.Glob(filepath.Join(source, "*.tgz"))
	if err != nil || len(packed) != 1 {
		t.Fatalf("npm pack has written %q, %v", packed, err)
	}
	return packed[0]
}

// manualProgram returns the example of docs/reading/typescript.md, with the types of this deployment.
func manualProgram(t *testing.T) string {
	t.Helper()
	program := fileOfPage(t, "docs/reading/typescript.md", "shop.mts")
	return strings.Replace(program, "./views.js", "./customer.js", 1)
}

// copyTypeScript returns a copy of the client's folder, without what a build in the checkout has left there.
func copyTypeScript(t *testing.T) string {
	t.Helper()
	const folder = "../../clients/typescript"
	copied := t.TempDir()
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		switch from, to := filepath.Join(folder, e.Name()), filepath.Join(copied, e.Name()); {
		case e.Name() == "node_modules" || e.Name() == "dist" || strings.HasSuffix(e.Name(), ".tgz"):
		case e.IsDir():
			copyFolder(t, from, to)
		default:
			writeFile(t, to, readFile(t, from))
		}
	}
	if strings.Contains(readFile(t, filepath.Join(copied, "package-lock.json")), `"resolved"`) {
		t.Error("package-lock.json names a registry; write it again with the folder's .npmrc")
	}
	return copied
}
