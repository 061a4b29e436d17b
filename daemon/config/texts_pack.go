package config

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
)

// The entries of a packed Texts. Each FileList has a folder of numbered files, whose comments are their paths.
const (
	entryConfig     = "config"
	folderContracts = "contracts"
)

func (s *Texts) lists() map[string]**FileList {
	return map[string]**FileList{"views": &s.Views, "folds": &s.Folds, "processes": &s.Processes, "rules": &s.Rules}
}

// Pack returns the texts that could be read, as a ZIP archive. No field may be nil.
func (s Texts) Pack() ([]byte, error) {
	var packed bytes.Buffer
	var errs []error
	archive := zip.NewWriter(&packed)
	add := func(name string, f File) {
		if f.Err != nil {
			return
		}
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Comment: f.Path, Method: zip.Deflate})
		if err == nil {
			_, err = w.Write(f.Text)
		}
		errs = append(errs, err)
	}
	add(entryConfig, File{Text: s.Config})
	for folder, list := range s.lists() {
		for i, f := range (*list).files {
			add(fmt.Sprint(folder, "/", i), f)
		}
	}
	add(folderContracts+"/", File{})
	for _, f := range s.Contracts.Files {
		add(folderContracts+"/"+f.Path, f)
	}
	err := errors.Join(append(errs, archive.Close())...)
	return packed.Bytes(), err
}

// UnpackTexts returns the texts of Pack. The contracts are in a folder for LoadContracts.
func UnpackTexts(packed []byte) (s Texts, contracts fs.FS, err error) {
	archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return s, nil, err
	}
	for folder, list := range s.lists() {
		*list = &FileList{}
		for _, entry := range archive.File {
			if path.Dir(entry.Name) == folder {
				text, err := fs.ReadFile(archive, entry.Name)
				(*list).files = append((*list).files, File{entry.Comment, text, err})
			}
		}
	}
	if s.Config, err = fs.ReadFile(archive, entryConfig); err != nil {
		return s, nil, err
	}
	contracts, err = fs.Sub(archive, folderContracts)
	return s, contracts, err
}
