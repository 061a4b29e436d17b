package config

import "github.com/lanternist/lanternist/internal/tablename"

// validateColumns checks the form of a list of columns. Whether the columns exist is checked with the source.
func (p *parser) validateColumns(setting string, entries []string) {
	for i, entry := range entries {
		if _, err := tablename.ParseColumn(entry); err != nil {
			p.add(p.line(setting), "%s[%d]: %v", setting, i, err)
		}
	}
}
