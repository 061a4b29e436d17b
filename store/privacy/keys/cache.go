package keys

import "sync"

// cache has the shared keys that were used lately. It is safe for concurrent use, and does no I/O.
type cache struct {
	size int

	mu      sync.Mutex
	names   map[string]*Key
	refs    map[Ref]*Key // nil: destroyed
	cleared uint64       // how often
}

func newCache(size int) *cache {
	return &cache{size: size, names: map[string]*Key{}, refs: map[Ref]*Key{}}
}

func (c *cache) byName(name string) *Key {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[name]
}

// byRef returns a cached key. If it has none, the caller reads it and passes cleared to add.
func (c *cache) byRef(ref Ref) (k *Key, found bool, cleared uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, found = c.refs[ref]
	return k, found, c.cleared
}

// add caches a key. It reports false if the cache was cleared since byRef: the key may have been destroyed meanwhile.
func (c *cache) add(ref Ref, k *Key, cleared uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cleared != c.cleared {
		return false
	}
	remember(c.refs, ref, k, c.size)
	return true
}

// addName caches the present key of a subject. The caller must prevent its destruction during the call.
func (c *cache) addName(name string, k *Key) {
	c.mu.Lock()
	defer c.mu.Unlock()
	remember(c.names, name, k, c.size)
	remember(c.refs, k.Ref, k, c.size)
}

func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.names)
	clear(c.refs)
	c.cleared++
}
