// Package pagetest runs the examples of the manual and compares their outputs with those that the pages show.
//
//	make examples                                # all pages
//	make examples PAGE=docs/start/tutorial.md          # one page
//	make examples PAGE=docs/start/tutorial.md UPDATE=1 # write the real outputs into it
//
// To add an example, write only its commands, update the page, and read what they printed. An update keeps an output
// that already matches.
//
// # Pages
//
// A page is run if its first line is a marker, with or without options:
//
//	<!-- example -->
//	<!-- example after=../start/sample-database.md services=redis,elasticsearch -->
//
// It runs from top to bottom in one bash, in an empty directory. The PATH has lanternist, psql, curl, jq, python3 and
// node. DATABASE_URL names the empty database shop on a Postgres server that belongs to the page. No other variable is
// inherited. The option after names a page that runs first in the same shell, relative to this one. The option services
// starts further servers, and sets REDIS_URL, ELASTICSEARCH_URL and MEILISEARCH_URL. Its value embedder starts a real
// model, sets EMBEDDER_URL, and gives Postgres pgvector. The option folder names a folder, relative to the page, whose
// files are copied into the directory first.
//
// # Blocks
//
// The text after the opening fence says what happens with a block:
//
//	yaml title="views/a.yaml"  Writes the file; any language will do. The paragraph before it must name the file in
//	                           backticks. With the word append, the block is added to the file.
//	console                    Runs each command after "$ ". The lines below a command are its stdout and stderr. It
//	                           must exit with 0. A command continues in the next line where it would in a shell.
//	console exit=2             The last command must exit with 2.
//	console retry              Repeats each command until its output matches.
//	console background=NAME    Runs a command in another terminal, with the shell's directory and exported variables.
//	                           Waits until the shown lines have appeared in order; other lines may lie between them.
//	                           A later block of this NAME shows further lines. A line ^C interrupts the command and
//	                           waits for its end. A new command then starts it again.
//	sh                         Is not run. The line before it must be <!-- not run: REASON -->.
//
// Other blocks are ignored. On every page, TestYAMLExamples in package docs passes each yaml block to the parser of its
// kind. The kind follows from the title, or from the option as: config (also a part of one), view, fields, process,
// process-test, rules, folds, contract, or other for the YAML of other programs. With the word invalid, the parser must
// refuse the block.
//
// # Outputs
//
// An output must equal the one shown, with these exceptions:
//
//   - A value that differs between runs matches any value of its form: positions, offsets, identifiers, times, and
//     measured durations and sizes. forms.go lists them. Dates before February 2026 are data and must be equal.
//   - A line "..." stands for any lines, and "…" for any text within a line.
//   - The number of spaces between columns does not matter.
//   - In the output of jq, zeros at the end of a decimal number do not matter. Its versions differ in them.
//
// The ports 8080 to 8099 after "localhost:", "127.0.0.1:" or `127.0.0.1", ` are replaced by free ones in commands and
// files, and so is the daemon's default port. Outputs show the ports of the page, the usual ports of the servers, and
// the directory as /home/me/shop.
//
// No process of a page outlives its test, even if the test is killed.
package pagetest
