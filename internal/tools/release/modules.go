package main

import (
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// modules are the version and the build information of a program.
type modules struct {
	version string
	info    *buildinfo.BuildInfo
}

// readModules reads the build information that the compiler has written into the program.
func readModules(binary string) (*modules, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return nil, fmt.Errorf("read the modules of the program: %w", err)
	}
	version := info.Main.Version
	if version == "" || version == "(devel)" {
		return nil, fmt.Errorf("the program has no version: build it from a clone with its history, where git is installed")
	}
	return &modules{strings.ReplaceAll(version, "+dirty", "-dirty"), info}, nil
}

// component is a module in a CycloneDX document.
type component struct {
	Type    string `json:"type"`
	Ref     string `json:"bom-ref,omitempty"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl,omitempty"`
}

func moduleComponent(kind, name, version string) component {
	purl := "pkg:golang/" + name + "@" + version
	return component{kind, purl, name, version, purl}
}

// moduleList writes the software bill of materials, in the format CycloneDX 1.5.
func (p *product) moduleList(goos, arch string, m *modules) (string, error) {
	document := struct {
		Format     string         `json:"bomFormat"`
		Spec       string         `json:"specVersion"`
		Version    int            `json:"version"`
		Metadata   map[string]any `json:"metadata"`
		Components []component    `json:"components"`
	}{Format: "CycloneDX", Spec: "1.5", Version: 1, Metadata: map[string]any{
		"timestamp": p.time.Format(time.RFC3339), "component": moduleComponent("application", m.info.Main.Path, p.version),
	}}
	document.Components = append(document.Components, moduleComponent("library", "stdlib", strings.TrimPrefix(m.info.GoVersion, "go")))
	for _, d := range m.info.Deps {
		if d.Replace != nil {
			d = d.Replace
		}
		document.Components = append(document.Components, moduleComponent("library", d.Path, d.Version))
	}
	text, err := json.MarshalIndent(document, "", "  ")
	if err != nil {
		return "", err
	}
	return p.write(p.name(goos, arch)+".cdx.json", append(text, '\n'))
}
