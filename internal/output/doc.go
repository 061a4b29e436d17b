// Package output prints tables, numbers and progress for people, and JSON for programs. It escapes text from outside
// for a terminal, and measures the rate of work.
package output
