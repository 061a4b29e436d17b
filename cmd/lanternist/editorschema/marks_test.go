package editorschema

import (
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views/plan"
)

const (
	referencePage = "../../../docs/reference/configuration.md"
	reloadMark    = "*Reloads.* "
)

// settingRow matches the name, the default and the meaning of a setting in the reference.
var settingRow = regexp.MustCompile("(?m)^\\| `([\\w.]+)` \\| ([^|]*) \\| (.*) \\|$")

// markedReference returns the reference of settings, with a mark on each one that apply can change.
func markedReference(t *testing.T) string {
	stored := read(t, referencePage)
	page := settingRow.ReplaceAllStringFunc(stored, func(row string) string {
		m := settingRow.FindStringSubmatch(row)
		path, meaning := strings.Split(m[1], "."), strings.TrimPrefix(m[3], reloadMark)
		if strings.Contains(m[1], ".NAME.") {
			path = []string{"access", path[0]}
		}
		was, now := configWith(path, reflect.Value.SetZero), configWith(path, fill)
		hidden, err := was.HiddenChanges(now)
		check(t, err)
		if len(hidden)+len(plan.New(deployment(t, was), deployment(t, now), plan.Options{}).Restart) == 0 {
			meaning = reloadMark + meaning
		}
		return "| `" + m[1] + "` | " + m[2] + " | " + meaning + " |"
	})
	if *update {
		check(t, os.WriteFile(referencePage, []byte(page), 0o644))
	} else if page != stored {
		t.Error("the marks in docs/reference/configuration.md differ from what apply can change; run: " + updateCommand)
	}
	return page
}

// configWith returns a configuration in which set has assigned one setting.
func configWith(path []string, set func(reflect.Value)) *config.Config {
	var cfg config.Config
	at := reflect.ValueOf(&cfg).Elem()
	for _, key := range path {
		if at.Kind() == reflect.Pointer {
			at.Set(reflect.New(at.Type().Elem()))
		}
		for field, value := range reflect.Indirect(at).Fields() {
			if keyOf(field) == key {
				at = value
			}
		}
	}
	set(at)
	return &cfg
}

func deployment(t *testing.T, cfg *config.Config) *plan.Deployment {
	settings, err := cfg.Settings()
	check(t, err)
	d := &plan.Deployment{}
	for _, s := range settings {
		d.Settings = append(d.Settings, plan.Setting(s))
	}
	return d
}

// fill gives a setting and all below it a value other than zero.
func fill(v reflect.Value) {
	filled := func(t reflect.Type) reflect.Value {
		made := reflect.New(t).Elem()
		fill(made)
		return made
	}
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[config.Secret]():
		v.Set(reflect.ValueOf(config.NewSecret("x")))
	case kind == reflect.Struct:
		for field, value := range v.Fields() {
			if keyOf(field) != "" {
				fill(value)
			}
		}
	case kind == reflect.Pointer:
		v.Set(filled(v.Type().Elem()).Addr())
	case kind == reflect.Slice:
		v.Set(reflect.Append(v, filled(v.Type().Elem())))
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(filled(v.Type().Key()), filled(v.Type().Elem()))
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	default:
		v.Set(reflect.ValueOf("x").Convert(v.Type()))
	}
}
