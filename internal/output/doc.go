// Package output prints tables, numbers and progress for people, and JSON for programs.
package output
