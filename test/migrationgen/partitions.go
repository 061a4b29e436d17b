package migrationgen

import (
	"fmt"
	"maps"
	"slices"
)

var partitionRecipes = []recipe{
	{name: "create-partition", onSchema: onDay(false, createPartition)},
	{name: "attach-partition", onSchema: onDay(false, attachPartition)},
	{name: "detach-partition", onSchema: onDay(true, detachPartition)},
	{name: "drop-partition", onSchema: onDay(true, dropPartition)},
	{name: "truncate-partition", onSchema: onDay(true, func(m *model, t *table, day int) {
		m.exec(t, "TRUNCATE %s", t.partitions[day])
	})},
	{name: "exchange-partition", onSchema: onDay(true, func(m *model, t *table, day int) {
		dropPartition(m, t, day)
		attachPartition(m, t, day)
	})},
	{name: "reattach-partition", onSchema: onDay(true, func(m *model, t *table, day int) {
		name := t.partitions[day]
		detachPartition(m, t, day)
		t.partitions[day] = name
		m.alter(t, "ATTACH PARTITION %s %s", name, m.bounds(day))
	})},
}

// onDay returns a recipe that runs a migration for a day that has a partition, or for one that has none.
func onDay(exists bool, migrate func(m *model, t *table, day int)) func(*model) bool {
	return func(m *model) bool {
		t := m.table("logs")
		if t == nil || exists && len(t.partitions) == 1 {
			return false
		}
		for _, day := range m.random.Perm(rowNumbers / rowsPerDay) {
			if _, has := t.partitions[day]; has == exists {
				migrate(m, t, day)
				return true
			}
		}
		return false
	}
}

func (t *table) days() []int { return slices.Sorted(maps.Keys(t.partitions)) }

func (m *model) partitionBy(t *table) string {
	switch {
	case t.partitions == nil:
		return ""
	case m.sequence.Has(byList):
		return " PARTITION BY LIST (" + t.binding("day").column.name + ")"
	}
	return " PARTITION BY RANGE (" + t.binding("day").column.name + ")"
}

func (m *model) bounds(day int) string {
	if m.sequence.Has(byList) {
		return fmt.Sprintf("FOR VALUES IN (%d)", day)
	}
	return fmt.Sprintf("FOR VALUES FROM (%d) TO (%d)", day, day+1)
}

func (m *model) rowsOfDay(t *table, day int) string {
	return t.insert(t.partitions[day], day*rowsPerDay, day*rowsPerDay+1, m.random.IntN(50))
}

func createPartition(m *model, t *table, day int) {
	t.partitions[day] = m.name("part")
	m.exec(t, "CREATE TABLE %s PARTITION OF %s %s", t.partitions[day], t, m.bounds(day))
	m.exec(t, "%s", m.rowsOfDay(t, day))
}

func attachPartition(m *model, t *table, day int) {
	t.partitions[day] = m.name("part")
	m.add("CREATE TABLE %s (LIKE %s INCLUDING ALL)", t.partitions[day], t)
	m.add("%s", m.rowsOfDay(t, day))
	m.alter(t, "ATTACH PARTITION %s %s", t.partitions[day], m.bounds(day))
}

// detachPartition detaches a partition, and then deletes one of its rows.
func detachPartition(m *model, t *table, day int) {
	name := t.partitions[day]
	delete(t.partitions, day)
	m.alter(t, "DETACH PARTITION %s", name)
	m.exec(t, "DELETE FROM %s WHERE code = 'c%d'", name, day*rowsPerDay)
}

func dropPartition(m *model, t *table, day int) {
	name := t.partitions[day]
	delete(t.partitions, day)
	m.exec(t, "DROP TABLE %s", name)
}
