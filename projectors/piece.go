package projectors

import "github.com/lanternist/lanternist/store/mirror"

// piece is a limited list of documents to compose and write. It has root keys, and the ids of documents to delete
// because they match no key of the view. It copies what is added to it, and reuses the memory.
type piece struct {
	limit   int
	keys    []byte
	ends    []int // of each key in keys
	foreign []string
	roots   *pieceRows // root rows of the first keys, as far as they are known; may be nil
}

// rootBytes is how many bytes of root rows a piece keeps.
const rootBytes = 256 << 10

// addRoot is addKey for a root row that was just read from the snapshot. The piece keeps the row if there is room;
// otherwise it is read again.
func (p *piece) addRoot(key []byte, rec mirror.Record) bool {
	if p.roots == nil {
		p.roots = piecesOfRows.Get().(*pieceRows)
	}
	s := p.roots
	for len(s.rows) < len(p.ends) {
		s.rows = append(s.rows, rowAt{})
	}
	if from := len(s.data); from+len(rec.Row) <= rootBytes {
		s.data = append(s.data, rec.Row...)
		s.rows = append(s.rows, rowAt{schema: rec.Schema, from: from, to: len(s.data)})
	}
	return p.addKey(key)
}

// root returns the root row of the i-th key. It has no Row if the piece does not have it.
func (p *piece) root(i int) mirror.Record {
	if p.roots == nil || i >= len(p.roots.rows) {
		return mirror.Record{}
	}
	return p.roots.record(i)
}

// addKey adds a key and reports whether the piece is full.
func (p *piece) addKey(key []byte) bool {
	p.keys = append(p.keys, key...)
	p.ends = append(p.ends, len(p.keys))
	return p.full()
}

// addForeign adds the id of a document to delete and reports whether the piece is full.
func (p *piece) addForeign(id string) bool {
	p.foreign = append(p.foreign, id)
	return p.full()
}

func (p *piece) empty() bool { return len(p.ends)+len(p.foreign) == 0 }

func (p *piece) full() bool { return len(p.ends)+len(p.foreign) >= p.limit }

// key returns the i-th key.
func (p *piece) key(i int) []byte {
	from := 0
	if i > 0 {
		from = p.ends[i-1]
	}
	return p.keys[from:p.ends[i]:p.ends[i]]
}

func (p *piece) reset() {
	if p.roots != nil {
		p.roots.release()
		p.roots = nil
	}
	clear(p.foreign)
	p.keys, p.ends, p.foreign = p.keys[:0], p.ends[:0], p.foreign[:0]
}
