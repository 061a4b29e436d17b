package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

const ociType = "application/vnd.oci.image."

type object = map[string]any

// descriptor refers to a blob.
type descriptor struct {
	MediaType   string `json:"mediaType"`
	Digest      string `json:"digest"`
	Size        int    `json:"size"`
	Annotations object `json:"annotations,omitempty"`
}

func (d descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

func digest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// layout collects the files of an OCI image layout, and the errors of encoding them.
type layout struct {
	entries []entry
	err     error
}

func (l *layout) encode(v any) []byte {
	text, err := json.Marshal(v)
	l.err = errors.Join(l.err, err)
	return text
}

func (l *layout) add(name string, content []byte) {
	l.entries = append(l.entries, entry{name: name, mode: 0o644, content: content})
}

func (l *layout) addBlob(kind string, content []byte) descriptor {
	d := descriptor{MediaType: ociType + kind, Digest: digest(content), Size: len(content)}
	l.add(d.path(), content)
	return d
}

// ociArchive returns the layout of an image with one layer, as a tar archive.
func (p *product) ociArchive(arch string, root []entry) ([]byte, error) {
	plain, err := tarOf(root, p.time)
	if err != nil {
		return nil, err
	}
	compressed, err := compress(plain)
	if err != nil {
		return nil, err
	}
	l := layout{entries: []entry{{name: "blobs/", mode: 0o755}, {name: "blobs/sha256/", mode: 0o755}}}
	layer := l.addBlob("layer.v1.tar+gzip", compressed)
	config := l.addBlob("config.v1+json", l.encode(object{
		"created": p.time, "os": "linux", "architecture": arch, "config": p.imageConfig(),
		"rootfs":  object{"type": "layers", "diff_ids": []string{digest(plain)}},
		"history": []object{{"created": p.time, "created_by": "make release"}},
	}))
	manifest := l.addBlob("manifest.v1+json", l.encode(object{
		"schemaVersion": 2, "mediaType": ociType + "manifest.v1+json", "config": config, "layers": []descriptor{layer},
	}))
	name := imageName + ":" + p.version
	manifest.Annotations = object{"org.opencontainers.image.ref.name": name, "io.containerd.image.name": name}
	l.add("oci-layout", l.encode(object{"imageLayoutVersion": "1.0.0"}))
	l.add("index.json", l.encode(object{"schemaVersion": 2, "mediaType": ociType + "index.v1+json", "manifests": []descriptor{manifest}}))
	// `docker load` reads this file instead of the index.
	l.add("manifest.json", l.encode([]object{{"Config": config.path(), "RepoTags": []string{name}, "Layers": []string{layer.path()}}}))
	if l.err != nil {
		return nil, l.err
	}
	return tarOf(l.entries, p.time)
}
