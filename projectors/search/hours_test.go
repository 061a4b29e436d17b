package search

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestHoursOfAZoneThatChangesByHalfAnHourAreRefused(t *testing.T) {
	fields := query.CatalogOf([]query.FieldType{{Path: "sold_at", Type: "date"}})
	for key, refused := range map[query.GroupKey]bool{
		{Period: query.Hour, Zone: "Australia/Lord_Howe"}: true, {Period: "day", Zone: "Australia/Lord_Howe"}: false,
		{Period: query.Hour, Zone: "Asia/Kolkata"}: false, {Period: query.Hour, Zone: "Europe/Berlin"}: false,
	} {
		key.Field = "sold_at"
		checked, err := fields.Plan(query.Query{Grouping: &query.Grouping{Keys: []query.GroupKey{key}}})
		if err != nil || errors.Is((&plan{Plan: checked}).checkHours(), query.ErrBadQuery) != refused {
			t.Errorf("%v: want refused %t; %v", key, refused, err)
		}
	}
}
