// Package lru is a cache of bounded size that evicts the least recently used entries.
package lru

import "container/list"

// Cache maps keys to values, and bounds the sum of their costs. The newest entry stays, whatever it costs. A Cache is
// not safe for concurrent use.
//
// It is an interface because every package that can reach a generic struct through a field compiles its methods again.
type Cache[K comparable, V any] interface {
	Get(key K) (value V, ok bool)
	Put(key K, value V, cost int64)
}

type cache[K comparable, V any] struct {
	limit, cost int64
	order       list.List // of *entry[K, V], the one used last in front
	byKey       map[K]*list.Element
}

type entry[K comparable, V any] struct {
	key   K
	value V
	cost  int64
}

// New returns an empty cache whose entries may cost limit in all.
func New[K comparable, V any](limit int64) Cache[K, V] {
	return &cache[K, V]{limit: limit, byKey: map[K]*list.Element{}}
}

// Get returns the value of a key, and marks it as used.
func (c *cache[K, V]) Get(key K) (value V, ok bool) {
	e, ok := c.byKey[key]
	if !ok {
		return value, false
	}
	c.order.MoveToFront(e)
	return e.Value.(*entry[K, V]).value, true
}

// Put sets the value of a key, and evicts entries until the limit holds.
func (c *cache[K, V]) Put(key K, value V, cost int64) {
	c.remove(key)
	c.byKey[key] = c.order.PushFront(&entry[K, V]{key, value, cost})
	c.cost += cost
	for c.cost > c.limit && c.order.Len() > 1 {
		c.remove(c.order.Back().Value.(*entry[K, V]).key)
	}
}

func (c *cache[K, V]) remove(key K) {
	if e, ok := c.byKey[key]; ok {
		c.cost -= c.order.Remove(e).(*entry[K, V]).cost
		delete(c.byKey, key)
	}
}
