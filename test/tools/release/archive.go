package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"os"
	"path"
	"time"
)

// entry is a file, a folder or a link in an archive.
type entry struct {
	name    string // ends in "/" for a folder
	mode    int64
	content []byte
	link    string // target of a symbolic link
	owner   int    // user and group
}

// pack returns a compressed tar archive. Its bytes depend only on the entries and the time.
func pack(entries []entry, at time.Time) ([]byte, error) {
	archive, err := tarOf(entries, at)
	if err != nil {
		return nil, err
	}
	return compress(archive)
}

func tarOf(entries []entry, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	archive := tar.NewWriter(&out)
	for _, e := range entries {
		header := &tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.content)), ModTime: at, Uid: e.owner, Gid: e.owner, Format: tar.FormatGNU, Typeflag: tar.TypeReg}
		if e.owner == 0 {
			header.Uname, header.Gname = "root", "root"
		}
		switch {
		case e.link != "":
			header.Typeflag, header.Linkname = tar.TypeSymlink, e.link
		case e.name[len(e.name)-1] == '/':
			header.Typeflag = tar.TypeDir
		}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return out.Bytes(), err
}

func compress(content []byte) ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	if _, err := compressed.Write(content); err != nil {
		return nil, err
	}
	err := compressed.Close()
	return out.Bytes(), err
}

// texts are the files of the repository that every package contains.
var texts = []string{"LICENSE", "README.md", "CHANGELOG.md"}

// archive packs the program with its texts. For Linux it adds the systemd unit.
func (p *product) archive(goos, arch string, program []byte) (string, error) {
	name := p.name(goos, arch)
	entries := []entry{{name: name + "/", mode: 0o755}, {name: name + "/lanternist", mode: 0o755, content: program}}
	for _, text := range texts {
		content, err := os.ReadFile(text)
		if err != nil {
			return "", err
		}
		entries = append(entries, entry{name: path.Join(name, text), mode: 0o644, content: content})
	}
	if goos == "linux" {
		entries = append(entries, entry{name: name + "/lanternist.service", mode: 0o644, content: unit})
	}
	content, err := pack(entries, p.time)
	if err != nil {
		return "", err
	}
	return p.write(name+".tar.gz", content)
}
