// Package processfile reads the YAML files of processes: their definitions (Parse) and their tests (ParseTests). It
// compiles and evaluates the expressions, which are CEL. Fold and Listing describe processes to the rest of the daemon.
//
// The result of Parse is a process.Process, and package process makes all decisions. The two are separate so that a
// program whose processes are written in Go needs neither YAML nor CEL.
package processfile
