// Package editorschema has the JSON Schemas (draft-07) with which editors complete and check the configuration, views
// and processes. It writes them into a project, with the comments by which yaml-language-server finds them.
//
// A schema has the keys that its parser knows, and the forms of their values. It does not say which keys go together:
// with one alternative for each kind of field, an editor could neither offer all keys nor name the misspelled one. The
// schema of the configuration requires no setting, because an environment may add it.
//
// The sources are JSON Schemas in YAML, in which a mapping with properties has no other keys unless it says so.
// config.yaml is generated from the types of package config, their comments and the rows of the manual's reference, so
// editors and manual have one text. The same command marks the rows that apply can change, by asking package plan:
//
//	go test ./cmd/lanternist/editorschema -run TestConfigSchemaIsCurrent -update
//
// The parsers of views and processes have no such types, so view.yaml and process.yaml are edited directly. A new key
// also needs a use in testdata. TestSchemasEqualParsers fails until it has both.
package editorschema
