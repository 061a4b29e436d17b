// Package cmd has no code. Its folder lanternist is the program, with one file for each command. These packages below
// it do the work of the larger commands:
//
//	check         finds the problems of a configuration, and estimates its cost
//	preview       composes documents from a snapshot of the source
//	dev           runs a configuration with temporary state
//	demo          runs the shop on services that it starts itself
//	removal       removes what a deployment has stored
//	remote        is the client of a running daemon
//	editorschema  has the JSON Schemas for editors
//
// The folder may import examples and the folders below it in ARCHITECTURE.md.
package cmd
