package outgoing

import (
	"bytes"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The linter cannot check this, because it does not tell the creation of a value from a pointer to its type.
func TestNoOtherPackageBuildsClients(t *testing.T) {
	creation := regexp.MustCompile(`(?m)[^*\w](http\.(Client|Transport)|tls\.Config)([{)]|$)`)
	exempt := regexp.MustCompile(`^(\..+|clients?|examples|internal/(servers|outgoing))$|test(data|\.go)?$`)
	const server, inProcess = "httpapi/route/connections.go", "cmd/lanternist/remote/inprocess.go" // they open no connection
	root := os.DirFS("../..")
	err := fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case exempt.MatchString(path) && entry.IsDir():
			return fs.SkipDir
		case exempt.MatchString(path), path == server, path == inProcess, !strings.HasSuffix(path, ".go"):
			return nil
		}
		text, err := fs.ReadFile(root, path)
		if !bytes.Contains(text, []byte(`"net/http"`)) && !bytes.Contains(text, []byte(`"crypto/tls"`)) {
			return err
		}
		if found := creation.FindSubmatch(text); found != nil {
			t.Errorf("%s creates a %s; use package outgoing", path, found[1])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
