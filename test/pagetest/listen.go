package pagetest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// The daemon's default port can be changed only in its configuration. So the runner edits these files before each
// command, and removes its edits from what commands print.

const defaultListen = "127.0.0.1:8080"

var (
	configuration = regexp.MustCompile(`(?m)^source:`)
	listenKey     = regexp.MustCompile(`(?m)^[^#\n]*\blisten:`)
	flowHTTP      = regexp.MustCompile(`(?m)^http: *\{`)
	blockHTTP     = regexp.MustCompile(`(?m)^http:.*\n(?: *(?:#.*)?\n)*( +).*\n(?: .*\n)*`)
	addedListen   = regexp.MustCompile(`(?m)^.* # added by pagetest\n|listen: !!str "[^"]*", `)
	// If another program of the machine has the default port, init chooses a high one and prints a note.
	highPort  = regexp.MustCompile(`(?m)^(http: \{listen: ")127\.0\.0\.1:[3-6]\d{4}"`)
	portInUse = regexp.MustCompile(`\n127\.0\.0\.1:8080 is in use: the API will listen on \S+ \(http\.listen\)\.\n`)
)

// withListen returns a configuration that sets http.listen, to the default if it had none.
func withListen(config string) string {
	const setting, mark = `listen: !!str "` + defaultListen + `"`, " # added by pagetest\n"
	config = addedListen.ReplaceAllString(config, "")
	config = highPort.ReplaceAllString(config, `${1}`+defaultListen+`"`)
	if listenKey.MatchString(config) {
		return config
	}
	if at := flowHTTP.FindStringIndex(config); at != nil {
		return config[:at[1]] + setting + ", " + config[at[1]:]
	}
	if at := blockHTTP.FindStringSubmatchIndex(config); at != nil {
		return config[:at[1]] + config[at[2]:at[3]] + setting + mark + config[at[1]:]
	}
	return strings.TrimSuffix(config, "\n") + "\nhttp: {" + setting + "}" + mark
}

// editConfigurations applies edit to each configuration of the daemon below dir.
func editConfigurations(dir string, edit func(string) string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case os.IsNotExist(err): // a running daemon has removed it
			return nil
		case err != nil || entry.IsDir() || filepath.Ext(path) != ".yaml":
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil || !configuration.Match(data) {
			return err
		}
		if edited := edit(string(data)); edited != string(data) {
			return os.WriteFile(path, []byte(edited), 0o600)
		}
		return nil
	})
}
