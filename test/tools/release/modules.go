package main

import (
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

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
func (p *product) moduleList(goos, arch, binary string) (string, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return "", fmt.Errorf("read the modules of the program: %w", err)
	}
	document := struct {
		Format     string         `json:"bomFormat"`
		Spec       string         `json:"specVersion"`
		Version    int            `json:"version"`
		Metadata   map[string]any `json:"metadata"`
		Components []component    `json:"components"`
	}{Format: "CycloneDX", Spec: "1.5", Version: 1, Metadata: map[string]any{
		"timestamp": p.time.Format(time.RFC3339), "component": moduleComponent("application", info.Main.Path, "v"+p.version),
	}}
	document.Components = append(document.Components, moduleComponent("library", "stdlib", strings.TrimPrefix(info.GoVersion, "go")))
	for _, d := range info.Deps {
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
