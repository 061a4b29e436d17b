package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/schemas/contracts"
)

// Texts has the files that a configuration names, as they were when a start or an apply read them. A daemon continues
// with these texts whenever it opens its stores again, so an edit takes effect only at the next start or apply.
//
// Invariant: a FileList or a ContractFiles is immutable, so copies of a configuration share it. Files of secrets and
// certificates are not kept.

// Texts has the texts of a configuration. A nil field means that those files are read at each use.
type Texts struct {
	Config []byte // has no secrets, only references to them

	Views, Folds, Processes, Rules *FileList
	Contracts                      *ContractFiles
}

// File is a file with its text, or with the error of reading it.
type File struct {
	Path string
	Text []byte
	Err  error
}

// FileList has the files of one setting.
type FileList struct {
	files []File
	err   error // of listing them
}

// ReadFiles reads the files that list returns.
func ReadFiles(list func() ([]string, error)) *FileList {
	paths, err := list()
	l := &FileList{err: err}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		l.files = append(l.files, File{path, text, err})
	}
	return l
}

// OrRead returns the files, and the error of listing them. If l is nil, it reads those that list returns.
func (l *FileList) OrRead(list func() ([]string, error)) ([]File, error) {
	if l == nil {
		l = ReadFiles(list)
	}
	return l.files, l.err
}

// ContractFiles has the results of contracts.Load, and the files in the folders of the types, except hidden ones.
type ContractFiles struct {
	Types *contracts.Registry
	Err   error
	Files []File // their paths are relative to the folder of all types, and have slashes
}

// ReadContracts reads a folder of event types. dir may be "".
func ReadContracts(dir, compatibility string) *ContractFiles {
	var folder fs.FS
	if dir != "" {
		folder = os.DirFS(dir)
	}
	return LoadContracts(folder, dir, compatibility)
}

// LoadContracts is ReadContracts with the content of the folder.
func LoadContracts(folder fs.FS, dir, compatibility string) *ContractFiles {
	c := &ContractFiles{}
	c.Types, c.Err = contracts.Load(contracts.Config{Dir: dir, Files: folder, Compatibility: contracts.Mode(compatibility)})
	for _, t := range c.Types.Types() {
		_ = fs.WalkDir(folder, filepath.ToSlash(t.Name), func(path string, entry fs.DirEntry, err error) error { // Files has the errors
			if err != nil {
				c.Files = append(c.Files, File{Path: path, Err: err})
			} else if !entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
				text, err := fs.ReadFile(folder, path)
				c.Files = append(c.Files, File{path, text, err})
			}
			return nil
		})
	}
	return c
}

// OrRead returns c, or reads the folder if c is nil.
func (c *ContractFiles) OrRead(dir, compatibility string) *ContractFiles {
	if c == nil {
		return ReadContracts(dir, compatibility)
	}
	return c
}
