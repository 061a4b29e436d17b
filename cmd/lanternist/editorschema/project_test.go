package editorschema

import (
	"os"
	"strings"
	"testing"
)

func TestEachDocumentGetsOneComment(t *testing.T) {
	const comment = "# yaml-language-server: $schema=a.json"
	// A line of @ is to be added.
	for _, marked := range []string{
		"", "@\na: 1", "@\n# note\na: 1\n---\n@\nb: 1\n--- # third\n@\nc: 1\n---\n", "%YAML 1.1\n---\n@\na: 1\n", "@\na: |\n  ---\n  b\n",
		"\ufeff@\r\na: 1\r\n---\r\n@\r\nb: 1\r\n", "\ufeff---\n@\na: 1\n", "# yaml-language-server: $schema=own.json\n---\na: 1\n---\n@\nb: 1\n",
	} {
		want := strings.ReplaceAll(marked, "@", comment)
		for _, text := range []string{strings.NewReplacer("@\n", "", "@\r\n", "").Replace(marked), want} {
			if got := withComment([]byte(text), comment); string(got) != want {
				t.Errorf("%q becomes %q, want %q", text, got, want)
			}
		}
	}
}

func TestInstallDamagesNoFile(t *testing.T) {
	t.Chdir(t.TempDir())
	const utf16 = "\xff\xfea\x00"
	check(t, os.WriteFile("wide.yaml", []byte(utf16), 0o600))
	check(t, os.WriteFile("private.yaml", []byte("view: a\n"), 0o600))
	check(t, os.Symlink("private.yaml", "link.yaml"))
	_, err := Install("project", map[Kind][]string{View: {"wide.yaml", "link.yaml"}})
	if err == nil || !strings.Contains(err.Error(), "wide.yaml: the file is not in UTF-8") || read(t, "wide.yaml") != utf16 {
		t.Errorf("a file in UTF-16: %v", err)
	}
	info, err := os.Stat("private.yaml")
	check(t, err)
	if got := read(t, "private.yaml"); got != "# yaml-language-server: $schema=project/.lanternist-schemas/view.json\nview: a\n" || info.Mode() != 0o600 {
		t.Errorf("the target of a link has the mode %v and the text %q", info.Mode(), got)
	}
	check(t, os.WriteFile(View.file("project"), []byte("{}"), 0o600))
	if changed, err := Install("project", map[Kind][]string{View: {"link.yaml"}}); err != nil || len(changed) != 1 || changed[0] != View.file("project") {
		t.Errorf("with an old schema, Install changed %v: %v", changed, err)
	}
}
