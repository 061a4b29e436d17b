package live

import "github.com/lanternist/lanternist/event"

// recent has the ids and versions of the writes since the oldest running first read was registered. A first read may
// return a document that has since left the result, and no index finds its subscription by that write. Hubs.mu guards
// it.
type recent struct {
	writes map[string]recentWrite
	order  []recentID // by rising serial, but for the order of concurrent workers
	bytes  int64
}

type recentWrite struct {
	version, replaces event.Offset
	serial            uint64
}

type recentID struct {
	id     string
	serial uint64
}

// add records a write, unless the sink has ignored it for a recorded one. It returns the bytes that it has added.
func (r *recent) add(w *write) int64 {
	old, known := r.writes[w.id]
	if known && w.replaces < old.version {
		return 0
	}
	if r.writes == nil {
		r.writes = map[string]recentWrite{}
	}
	r.writes[w.id] = recentWrite{max(w.version, old.version), max(w.replaces, old.replaces), max(w.serial, old.serial)}
	if known && old.serial >= w.serial {
		return 0
	}
	r.order = append(r.order, recentID{w.id, w.serial})
	r.bytes += entrySize(w.id)
	return entrySize(w.id)
}

// replaced reports whether a write after the registration of a subscription has replaced a version of a document.
func (r *recent) replaced(id string, version event.Offset, serial uint64) bool {
	w, ok := r.writes[id]
	return ok && w.serial >= serial && w.replaces >= version
}

// trim drops the writes before the registration of a subscription. It returns the bytes that it has freed.
func (r *recent) trim(serial uint64) (freed int64) {
	for len(r.order) > 0 && r.order[0].serial < serial {
		id := r.order[0].id
		if r.writes[id].serial < serial {
			delete(r.writes, id)
		}
		r.order[0], r.order = recentID{}, r.order[1:]
		freed += entrySize(id)
	}
	if r.bytes -= freed; len(r.order) == 0 {
		*r = recent{}
	}
	return freed
}
