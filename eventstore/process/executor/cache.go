package executor

import "github.com/lanternist/lanternist/eventstore/process"

// cacheBytes is the estimated size of each half of a cache.
const cacheBytes = 8 << 20

// cache keeps recently used instances, so that only the ends of their streams are read. When the newer half is full,
// the older one is dropped. The zero value is empty.
type cache struct {
	newer, older map[string]*instance
	size         int // of newer
}

// take removes an instance from the cache. It returns nil if it is not there.
func (c *cache) take(key string) *instance {
	if i := c.newer[key]; i != nil {
		delete(c.newer, key)
		c.size -= sizeOf(i.at)
		return i
	}
	i := c.older[key]
	delete(c.older, key)
	return i
}

// put adds an instance that has started and not ended.
func (c *cache) put(i *instance) {
	if i.at.Status == "" || i.at.Ended() || i.purged {
		return
	}
	if c.newer == nil || c.size > cacheBytes {
		c.older, c.newer, c.size = c.newer, map[string]*instance{}, 0
	}
	c.newer[i.key], i.inputs, i.early = i, nil, nil
	c.size += sizeOf(i.at)
}

// sizeOf estimates the memory of an instance, in bytes.
func sizeOf(at *process.Instance) int {
	size := 2048 + len(at.Start.Metadata) + 96*len(at.Handled) + 256*len(at.Undo)
	for _, value := range at.Columns {
		size += len(value) * (1 + len(at.Undo))
	}
	for _, inputs := range [][]process.Input{at.Kept, at.Failed} {
		for i := range inputs {
			size += 256 + len(inputs[i].Data)
		}
	}
	return size
}
