package config

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Privacy declares which data is personal, so that it can be erased wherever it was stored.
type Privacy struct {
	// Keys configures the keys that personal data is sealed with, one for each subject.
	Keys Keys `yaml:"keys"`
	// Subjects has the personal data of each kind of subject, by table. Default none: what was sealed before can be
	// read.
	Subjects map[string]map[string]Personal `yaml:"subjects"`
}

// Keys says where the subjects' keys are.
type Keys struct {
	// Dir is the folder. Default "data/keys".
	Dir string `yaml:"dir"`
	// Key wraps the keys in it: 32 bytes, in base64 or hexadecimal. Required.
	Key Secret `yaml:"key"`
}

// Personal describes the data of one kind of subject in a table.
type Personal struct {
	// ID is the column that names the subject. Required.
	ID string `yaml:"id"`
	// Prefix is what precedes the subject's id in the text of that column. Default none.
	Prefix string `yaml:"prefix,omitempty"`
	// Columns lists the personal columns. Required.
	Columns []string `yaml:"columns"`
	// Shared is true if an id means the same person in all schemas. Default false: each schema that a pattern matches
	// has subjects of its own.
	Shared bool `yaml:"shared,omitempty"`
}

// Master returns the key that wraps the others.
func (k *Keys) Master() ([]byte, error) {
	text := k.Key.Reveal()
	for _, decode := range []func(string) ([]byte, error){hex.DecodeString, base64.StdEncoding.DecodeString, base64.RawURLEncoding.DecodeString} {
		if key, err := decode(text); err == nil && len(key) == masterBytes {
			return key, nil
		}
	}
	return nil, fmt.Errorf("it must be %d bytes in base64 or hexadecimal; make one: openssl rand -base64 %d", masterBytes, masterBytes)
}

const masterBytes = 32

func (p *parser) validatePrivacy(c *Privacy) {
	if c.Keys.Key.IsZero() {
		p.missing("privacy.keys.key", "the key that encrypts the subjects' keys, for example ${file:/run/secrets/lanternist.key}; make it: openssl rand -base64 32")
	} else if _, err := c.Keys.Master(); err != nil {
		p.add(p.line("privacy.keys.key"), "privacy.keys.key: %v", err)
	}
	p.validateTenantSubjects(c)
	owners := map[string]string{} // by table and column
	for _, kind := range slices.Sorted(maps.Keys(c.Subjects)) {
		for _, table := range slices.Sorted(maps.Keys(c.Subjects[kind])) {
			at, t := "privacy.subjects."+kind+"."+table, c.Subjects[kind][table]
			if schema, name, ok := strings.Cut(table, "."); !ok || schema == "" || name == "" {
				p.add(p.line(at), "%s: %q must be schema.table; did you mean %q?", at, table, "public."+table)
			}
			if t.ID == "" {
				p.missing(at+".id", "the column that names the "+kind)
			}
			if len(t.Columns) == 0 {
				p.missing(at+".columns", "the columns that are personal")
			}
			for _, column := range t.Columns {
				if other, taken := owners[table+"."+column]; taken {
					p.add(p.line(at+".columns"), "%s.columns: %s is named twice, also for %s; a value belongs to one subject", at, column, other)
				}
				owners[table+"."+column] = kind
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.Subjects)) {
		for _, table := range slices.Sorted(maps.Keys(c.Subjects[kind])) {
			if id := c.Subjects[kind][table].ID; owners[table+"."+id] != "" {
				at := "privacy.subjects." + kind + "." + table
				p.add(p.line(at+".id"), "%s.id: %s identifies the subject of a row, even after an erasure, so it cannot be a personal column", at, id)
			}
		}
	}
}
