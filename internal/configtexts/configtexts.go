// Package configtexts keeps the files that a configuration names, as they were when a start or an apply read them. A
// daemon continues with these texts whenever it opens its stores again, so an edit takes effect only at the next start or apply.
//
// Invariant: a List or a Contracts is immutable, so copies of a configuration share it. Files of secrets and
// certificates are not kept.
package configtexts

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/schemas/contracts"
)

// Set has the texts of a configuration. A nil field means that those files are read at each use.
type Set struct {
	Config []byte // has no secrets, only references to them

	Views, Folds, Processes, Rules *List
	Contracts                      *Contracts
}

// File is a file with its text, or with the error of reading it.
type File struct {
	Path string
	Text []byte
	Err  error
}

// List has the files of one setting.
type List struct {
	files []File
	err   error // of listing them
}

// Read reads the files that list returns.
func Read(list func() ([]string, error)) *List {
	paths, err := list()
	l := &List{err: err}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		l.files = append(l.files, File{path, text, err})
	}
	return l
}

// OrRead returns the files, and the error of listing them. If l is nil, it reads those that list returns.
func (l *List) OrRead(list func() ([]string, error)) ([]File, error) {
	if l == nil {
		l = Read(list)
	}
	return l.files, l.err
}

// Contracts has the results of contracts.Load, and the files in the folders of the types, except hidden ones.
type Contracts struct {
	Types *contracts.Registry
	Err   error
	Files []File // their paths are relative to the folder of all types, and have slashes
}

// ReadContracts reads a folder of event types. dir may be "".
func ReadContracts(dir, compatibility string) *Contracts {
	var folder fs.FS
	if dir != "" {
		folder = os.DirFS(dir)
	}
	return LoadContracts(folder, dir, compatibility)
}

// LoadContracts is ReadContracts with the content of the folder.
func LoadContracts(folder fs.FS, dir, compatibility string) *Contracts {
	c := &Contracts{}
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
func (c *Contracts) OrRead(dir, compatibility string) *Contracts {
	if c == nil {
		return ReadContracts(dir, compatibility)
	}
	return c
}
