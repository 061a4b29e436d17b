package config

import "github.com/lanternist/lanternist/internal/base/columnname"

// validateExcludeColumns checks the form of the entries. Whether the columns exist is checked with the source.
func (p *parser) validateExcludeColumns(entries []string) {
	for i, entry := range entries {
		if _, err := columnname.Parse(entry); err != nil {
			p.add(p.line("source.exclude_columns"), "source.exclude_columns[%d]: %v", i, err)
		}
	}
}
