package main

import (
	"encoding/pem"
	"fmt"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	// imageName names no public registry, so a missing image is never pulled from one.
	imageName = "localhost/lanternist"
	imageUser = 65532
	stateDir  = "/var/lib/lanternist"
)

// imageConfig describes how a container starts. A test compares it with the Dockerfile.
type imageConfig struct {
	User, WorkingDir      string
	Entrypoint, Cmd       []string
	ExposedPorts, Volumes map[string]struct{}
	Labels                map[string]string
}

func (p *product) imageConfig() imageConfig {
	return imageConfig{
		User:         fmt.Sprintf("%d:%[1]d", imageUser), // Kubernetes can check runAsNonRoot only for a number
		WorkingDir:   stateDir,
		Entrypoint:   []string{"/lanternist"},
		Cmd:          []string{"run", "--config", "/etc/lanternist/lanternist.yaml"},
		ExposedPorts: map[string]struct{}{"8080/tcp": {}},
		Volumes:      map[string]struct{}{stateDir: {}},
		Labels: map[string]string{
			"org.opencontainers.image.title":    "Lanternist",
			"org.opencontainers.image.version":  p.version,
			"org.opencontainers.image.revision": p.commit,
			"org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
}

// image writes the container image. It has no files of time zones, because the program contains them.
func (p *product) image(arch string, program []byte) (string, error) {
	const users = "root:x:0:0::/root:/sbin/nologin\nnonroot:x:%d:%[1]d::/home/nonroot:/sbin/nologin\n"
	content, err := p.ociArchive(arch, []entry{
		{name: "etc/", mode: 0o755},
		{name: "etc/group", mode: 0o644, content: fmt.Appendf(nil, "root:x:0:\nnonroot:x:%d:\n", imageUser)},
		{name: "etc/lanternist/", mode: 0o755},
		{name: "etc/passwd", mode: 0o644, content: fmt.Appendf(nil, users, imageUser)},
		{name: "etc/ssl/", mode: 0o755},
		{name: "etc/ssl/certs/", mode: 0o755},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, content: rootCertificates()},
		{name: "home/", mode: 0o755},
		{name: "home/nonroot/", mode: 0o755, owner: imageUser},
		{name: "lanternist", mode: 0o755, content: program},
		{name: "tmp/", mode: 0o1777},
		{name: "var/", mode: 0o755},
		{name: "var/lib/", mode: 0o755},
		{name: "var/lib/lanternist/", mode: 0o755, owner: imageUser},
	})
	if err != nil {
		return "", err
	}
	return p.write(p.name("linux", arch)+".oci.tar", content)
}

// rootCertificates returns Mozilla's CAs, as of the module in go.mod. Those of the machine may include private ones.
// It leaves out the CAs that are being distrusted, because PEM cannot express their constraints.
func rootCertificates() (text []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}
