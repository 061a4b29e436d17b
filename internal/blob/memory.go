package blob

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
)

// memory is a store in the memory of this process.
type memory struct {
	mu      sync.Mutex
	objects map[string]memoryObject
}

type memoryObject struct {
	content []byte // is not changed
	written time.Time
}

// NewMemory returns an empty bucket in the memory of this process.
func NewMemory() *Bucket { return NewBucket(&memory{objects: map[string]memoryObject{}}) }

func (m *memory) Close() error { return nil }

func (m *memory) get(key string) (memoryObject, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	o, ok := m.objects[key]
	if !ok {
		return o, fmt.Errorf("%s: %w", key, ErrNotFound)
	}
	return o, nil
}

func (m *memory) List(ctx context.Context, opts ListOptions, _ string) ([]*ListObject, string, error) {
	if err := ctx.Err(); err != nil {
		return nil, "", err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []*ListObject
	for key, o := range m.objects {
		if strings.HasPrefix(key, opts.Prefix) {
			all = append(all, &ListObject{Key: key, Size: int64(len(o.content)), ModTime: o.written})
		}
	}
	return group(all, opts), "", nil
}

// group sorts objects by their keys, and replaces those that are equal up to the delimiter by one entry.
func group(all []*ListObject, opts ListOptions) []*ListObject {
	if opts.Delimiter != "" {
		for i, o := range all {
			if behind, _, ok := strings.Cut(o.Key[len(opts.Prefix):], opts.Delimiter); ok {
				all[i] = &ListObject{Key: opts.Prefix + behind + opts.Delimiter, IsDir: true}
			}
		}
	}
	slices.SortFunc(all, func(a, b *ListObject) int { return strings.Compare(a.Key, b.Key) })
	return slices.CompactFunc(all, func(a, b *ListObject) bool { return a.Key == b.Key })
}

func (m *memory) Attributes(_ context.Context, key string) (*Attributes, error) {
	o, err := m.get(key)
	if err != nil {
		return nil, err
	}
	return &Attributes{Size: int64(len(o.content)), ModTime: o.written}, nil
}

func (m *memory) Read(_ context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	o, err := m.get(key)
	if err != nil {
		return nil, err
	}
	rest := o.content[min(offset, int64(len(o.content))):]
	if length >= 0 {
		rest = rest[:min(length, int64(len(rest)))]
	}
	return io.NopCloser(bytes.NewReader(rest)), nil
}

func (m *memory) Create(ctx context.Context, key string, exclusive bool) (Writer, error) {
	return &memoryWriter{ctx: ctx, store: m, key: key, exclusive: exclusive}, ctx.Err()
}

type memoryWriter struct {
	bytes.Buffer
	ctx       context.Context
	store     *memory
	key       string
	exclusive bool
}

func (w *memoryWriter) Close() error {
	if err := w.ctx.Err(); err != nil {
		return err
	}
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if _, ok := w.store.objects[w.key]; ok && w.exclusive {
		return fmt.Errorf("%s: %w", w.key, ErrExists)
	}
	w.store.objects[w.key] = memoryObject{w.Bytes(), time.Now()}
	return nil
}

func (w *memoryWriter) Abort() error { return nil }

func (m *memory) Delete(_ context.Context, key string) error {
	if _, err := m.get(key); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.objects, key)
	return nil
}
