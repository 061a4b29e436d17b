package config

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// validateCAFile checks the setting ca_file in the section of an HTTP service with the given URL. It reads the file,
// because the service's client does so only for its first request.
func (p *parser) validateCAFile(section, file, address string) {
	at, address := section+".ca_file", strings.ToLower(address)
	empty := slices.IndexFunc(p.empty, func(e emptyReference) bool { return e.path == at && e.whole })
	switch {
	case p.refused[at]:
	case file == "" && empty >= 0 && strings.HasPrefix(address, "https://"):
		p.reportEmptyReference(p.empty[empty], anyAuthority)
	case file == "":
	case strings.HasPrefix(address, "http://"):
		p.add(p.line(at), "%s has no effect with http://; use https://, or remove ca_file", at)
	case p.needs == needsAll:
		if _, err := (outgoing.TLS{CAFile: pathFrom(filepath.Dir(p.file), file)}).Config(); err != nil {
			p.add(p.line(at), "%s.%v", section, err)
		}
	}
}

// pathFrom is Config.Path for a configuration in dir.
func pathFrom(dir, path string) string { return (&Config{Dir: dir}).Path(path) }
