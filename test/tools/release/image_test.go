package main

import (
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
)

func TestImageStartsLikeThatOfTheDockerfile(t *testing.T) {
	got := testProduct(t).imageConfig()
	text, err := os.ReadFile("Dockerfile")
	must(t, err)
	last := map[string]string{}
	for line := range strings.SplitSeq(string(text), "\n") {
		instruction, argument, _ := strings.Cut(line, " ")
		last[instruction] = argument
	}
	want := imageConfig{
		User: last["USER"], WorkingDir: last["WORKDIR"], Labels: got.Labels,
		ExposedPorts: map[string]struct{}{last["EXPOSE"] + "/tcp": {}}, Volumes: map[string]struct{}{last["VOLUME"]: {}},
	}
	must(t, json.Unmarshal([]byte(last["ENTRYPOINT"]), &want.Entrypoint))
	must(t, json.Unmarshal([]byte(last["CMD"]), &want.Cmd))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the image has\n%+v\nand the Dockerfile\n%+v", got, want)
	}
}
