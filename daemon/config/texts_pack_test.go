package config

import (
	"fmt"
	"reflect"
	"testing"
	"testing/fstest"
)

func TestPackedTextsAreUnchanged(t *testing.T) {
	for _, folder := range []fstest.MapFS{{}, {"order.placed/v1.json": {Data: []byte(`{"type":"object"}`)}}} {
		want := Texts{Config: []byte("views: [a]\n"), Views: &FileList{}, Folds: &FileList{}, Processes: &FileList{}, Contracts: LoadContracts(folder, "events", "")}
		want.Rules = &FileList{files: []File{{Path: "../Regeln für Zoë.yaml", Text: []byte("\ufeffevent: a\r\n")}}}
		for n := range 12 {
			want.Views.files = append(want.Views.files, File{Path: fmt.Sprint("/etc/v", n), Text: fmt.Append(nil, "view: v", n)})
		}
		packed, err := want.Pack()
		if err != nil {
			t.Fatal(err)
		}
		got, contracts, err := UnpackTexts(packed)
		if err != nil {
			t.Fatal(err)
		}
		types := LoadContracts(contracts, "events", "")
		if types.Err != nil || len(types.Types.Types()) != len(folder) || !reflect.DeepEqual(types.Files, want.Contracts.Files) {
			t.Errorf("contracts: %+v", types)
		}
		if want.Contracts = nil; !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
