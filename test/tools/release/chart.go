package main

import (
	"context"
	"regexp"
)

var chartVersions = regexp.MustCompile(`(?m)^(version: |appVersion: ).*`)

// chart packs the Helm chart. Its appVersion is the default tag of the image.
func (p *product) chart(ctx context.Context) (string, error) {
	entries, err := stampedFiles(ctx, "examples/kubernetes/chart", "Chart.yaml", chartVersions, p.version)
	if err != nil {
		return "", err
	}
	for i := range entries {
		entries[i].name = "lanternist/" + entries[i].name
	}
	content, err := pack(entries, p.time)
	if err != nil {
		return "", err
	}
	return p.write("lanternist-chart-"+p.version+".tgz", content)
}
