package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// readable reports whether set can read the type.
func readable(v reflect.Value) bool {
	switch v.Interface().(type) {
	case string, bool, int, uint64, time.Duration, time.Time, []string:
		return true
	}
	return false
}

func (f *Field) isList() bool { return f.value.Kind() == reflect.Slice }

// set reads a value. It appends to lists.
func (f *Field) set(text string) error {
	if f.enum != nil && !slices.Contains(f.enum, text) {
		return fmt.Errorf("%q is none of %s", text, strings.Join(f.enum, ", "))
	}
	var value any
	var err error
	switch now := f.value.Interface().(type) {
	case string:
		value = text
		if f.path {
			value, err = absolute(text)
		}
	case []string:
		value = append(now, strings.Split(text, ",")...)
	case bool:
		value, err = strconv.ParseBool(text)
	case int:
		value, err = strconv.Atoi(text)
	case uint64:
		value, err = strconv.ParseUint(text, 10, 64)
	case time.Duration:
		value, err = time.ParseDuration(text)
	case time.Time:
		value, err = time.Parse(time.RFC3339, text)
	}
	if err != nil {
		return fmt.Errorf("%q is not %s", text, f.kind())
	}
	f.value.Set(reflect.ValueOf(value))
	return nil
}

// kind describes the values that set reads, for error messages.
func (f *Field) kind() string {
	switch f.value.Interface().(type) {
	case bool:
		return "true or false"
	case int:
		return "a number"
	case uint64:
		return "a number of at least 0"
	case time.Duration:
		return "a duration, such as 20s"
	case time.Time:
		return "a time, such as 2026-01-31T12:00:00Z"
	}
	return "a path"
}

func absolute(path string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		path = filepath.Join(home, rest)
	}
	return filepath.Abs(path)
}

// reset sets the field to its value for a command line without it: the variable's, or the default.
func (f *Field) reset() error {
	f.value.SetZero()
	f.given = false
	if f.env != "" {
		if text := os.Getenv(f.env); text != "" {
			if err := f.set(text); err != nil {
				return fmt.Errorf("$%s: %w", f.env, err)
			}
			return nil
		}
	}
	if f.fallback == "" {
		return nil
	}
	return f.set(f.fallback)
}

// read reads a value from the command line.
func (f *Field) read(text string) error {
	if f.nonempty && text == "" {
		return errors.New("the value is empty")
	}
	if !f.given {
		f.value.SetZero() // a list replaces its default
	}
	f.given = true
	return f.set(text)
}
