package main

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the format requires it
	"fmt"
	"os"
	"strings"
)

// control describes the package to dpkg.
const control = `Package: lanternist
Version: %s
Architecture: %s
Maintainer: Lanternist maintainers <maintainers@lanternist.example>
Installed-Size: %d
Depends: passwd
Recommends: ca-certificates, tzdata
Section: database
Priority: optional
Homepage: https://github.com/lanternist/lanternist
Description: search views and caches that follow Postgres
 Lanternist reads the changes of a Postgres database by logical replication
 and keeps joined documents up to date in Postgres, Elasticsearch and Redis.
`

// debian builds a Debian package. It contains the program and a systemd unit, and creates a user without privileges.
func (p *product) debian(arch string, program []byte) (string, error) {
	data := []entry{
		{name: "./", mode: 0o755}, {name: "./etc/", mode: 0o755}, {name: "./etc/lanternist/", mode: 0o755},
		{name: "./etc/lanternist/data", mode: 0o777, link: "/var/lib/lanternist"},
		{name: "./etc/lanternist/environment", mode: 0o640, content: environment},
		{name: "./usr/", mode: 0o755}, {name: "./usr/bin/", mode: 0o755}, {name: "./usr/bin/lanternist", mode: 0o755, content: program},
		{name: "./usr/lib/", mode: 0o755}, {name: "./usr/lib/systemd/", mode: 0o755}, {name: "./usr/lib/systemd/system/", mode: 0o755},
		{name: "./usr/lib/systemd/system/lanternist.service", mode: 0o644, content: unit},
		{name: "./usr/share/", mode: 0o755}, {name: "./usr/share/doc/", mode: 0o755}, {name: "./usr/share/doc/lanternist/", mode: 0o755},
	}
	for _, text := range texts {
		content, err := os.ReadFile(text)
		if err != nil {
			return "", err
		}
		if text == "LICENSE" {
			text = "copyright" // the name that Debian requires
		}
		data = append(data, entry{name: "./usr/share/doc/lanternist/" + text, mode: 0o644, content: content})
	}
	size, sums := 0, ""
	for _, e := range data {
		size += len(e.content)
		if len(e.content) > 0 {
			sums += fmt.Sprintf("%x  %s\n", md5.Sum(e.content), strings.TrimPrefix(e.name, "./")) //nolint:gosec // see above
		}
	}
	// With "~", dpkg sorts a pre-release before its release.
	version := strings.ReplaceAll(p.version, "-", "~")
	about := []entry{
		{name: "./", mode: 0o755},
		{name: "./control", mode: 0o644, content: fmt.Appendf(nil, control, version, arch, size/1024)},
		{name: "./conffiles", mode: 0o644, content: []byte("/etc/lanternist/environment\n")},
		{name: "./md5sums", mode: 0o644, content: []byte(sums)},
	}
	for _, script := range []string{"postinst", "prerm", "postrm"} {
		text, err := files.ReadFile("files/" + script)
		if err != nil {
			return "", err
		}
		about = append(about, entry{name: "./" + script, mode: 0o755, content: text})
	}
	controls, err := pack(about, p.time)
	if err != nil {
		return "", err
	}
	content, err := pack(data, p.time)
	if err != nil {
		return "", err
	}
	var deb bytes.Buffer
	deb.WriteString("!<arch>\n")
	for _, part := range []struct {
		name    string
		content []byte
	}{{"debian-binary", []byte("2.0\n")}, {"control.tar.gz", controls}, {"data.tar.gz", content}} {
		fmt.Fprintf(&deb, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", part.name, p.time.Unix(), 0, 0, 0o100644, len(part.content))
		deb.Write(part.content)
		if len(part.content)%2 == 1 {
			deb.WriteByte('\n')
		}
	}
	return p.write("lanternist_"+version+"_"+arch+".deb", deb.Bytes())
}
