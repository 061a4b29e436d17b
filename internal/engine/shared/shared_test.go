package shared

import (
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/internal/testing/devstack/tlsproxy"
)

const settings = `source: {url: "postgres://app:${file:secret}@127.0.0.1/shop", tables: [public.orders]}
journal: {url: "postgres://app:${file:secret}@127.0.0.1/state"}
cluster: {node: a}
mirror: {dir: one, cache: 64MiB}
redis: {url: "redis://127.0.0.1:1", prefix: "shop:"}
views: [views/*.yaml]
events:
  rules: [rules.yaml]
  consumers:
    hook: {types: {order.*: 0}, to: {webhook: "http://127.0.0.1:1/${file:secret}", secret: "${file:secret}", headers: {X-Key: first}}}
    jobs: {queue: {}}
`

// load writes the files of a node into a new folder. The pairs are replaced in all of them.
func load(t *testing.T, pairs ...string) *config.Config {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"lanternist.yaml":   settings,
		"secret":            "first",
		"rules.yaml":        "# rules\n",
		"views/orders.yaml": "view: orders\nfrom: public.orders\nfields: [id]\ncache: {}\n",
	} {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(strings.NewReplacer(pairs...).Replace(text)), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func configOf(t *testing.T, pairs ...string) Config {
	t.Helper()
	cfg := load(t, pairs...)
	target, targetErr := TargetOf(cfg)
	digest, digestErr := DigestOf(cfg)
	if err := errors.Join(targetErr, digestErr); err != nil {
		t.Fatal(err)
	}
	return Config{target, digest}
}

func TestDifferences(t *testing.T) {
	base := configOf(t)
	for name, c := range map[string]struct{ pairs, want []string }{
		"folder":         {nil, nil},
		"edition":        {[]string{"cluster:", "edition: 2027\ncluster:"}, []string{"events.rules", "source.schema_change", "view orders"}},
		"old edition":    {[]string{"cluster:", "edition: 2026\ncluster:"}, nil},
		"secrets":        {[]string{"first", "second"}, nil},
		"addresses":      {[]string{"127.0.0.1", "127.0.0.2", "node: a", "node: b"}, nil},
		"memory":         {[]string{"64MiB", "128MiB", "dir: one", "dir: two"}, nil},
		"prefix":         {[]string{"shop:", "other:"}, []string{"redis.prefix"}},
		"slot":           {[]string{"tables:", "slot: other, tables:"}, []string{"source.slot"}},
		"missing queue":  {[]string{"    jobs: {queue: {}}\n", ""}, []string{"events.consumers.jobs"}},
		"no queue":       {[]string{"{queue: {}}", "{}"}, []string{"events.consumers.jobs"}},
		"type":           {[]string{"order.*", "orders.*"}, []string{"events.consumers.hook"}},
		"file of rules":  {[]string{"# rules", "# other rules"}, []string{"events.rules"}},
		"tables":         {[]string{"[public.orders]", "[public.*]"}, []string{"source.tables"}},
		"view":           {[]string{"[id]", "[id, total]"}, []string{"view orders"}},
		"name of a view": {[]string{"view: orders", "view: sales"}, []string{"view orders", "view sales"}},
		"placement":      {[]string{"node: a", "node: a, views: {orders: b}"}, []string{"cluster.views"}},
	} {
		t.Run(name, func(t *testing.T) {
			other := configOf(t, c.pairs...)
			sections := base.Digest.Differences(other.Digest)
			if got := append(sections, base.Target.Differences(other.Target)...); !slices.Equal(got, c.want) {
				t.Errorf("differences are %q, want %q", got, c.want)
			}
			if same := base.Digest.Sum() == other.Digest.Sum(); same != (len(sections) == 0) {
				t.Errorf("sums are equal: %v, but the sections %q differ", same, sections)
			}
		})
	}
}

// Nodes of two releases must compute the same digest. A new setting in one of its sections needs a zero default.
func TestDigestIsStable(t *testing.T) {
	if got, want := configOf(t).Digest.Sum(), "28aa18050aa3a3ef36ef6225"; got != want {
		t.Errorf("digest is %s, want %s", got, want)
	}
}

func TestCAFilesMayDiffer(t *testing.T) {
	const services = `processes: {services: {bank: {CA url: "https://127.0.0.1:1"}}}
embedders: {small: {CA url: "https://127.0.0.1:1", model: m, dimensions: 2}}
access: {issuers: {login: {CA issuer: "https://127.0.0.1:1", audience: api}}}
http: {token: "${file:secret}"}
mirror:`
	digest := func(setting string) Digest {
		return configOf(t, "mirror:", strings.ReplaceAll(services, "CA", setting), "first", strings.Repeat("ab", 16)).Digest
	}
	if got := digest("").Differences(digest("ca_file: " + tlsproxy.NewAuthority(t).File + ",")); len(got) > 0 {
		t.Errorf("the sections %q differ", got)
	}
}

func TestStore(t *testing.T) {
	ctx := t.Context()
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	want := configOf(t)
	if err := want.Write(ctx, store); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(ctx, store); err != nil || !got.Target.Equal(want.Target) || !maps.Equal(got.Digest, want.Digest) {
		t.Errorf("read %+v, %v; want %+v", got, err, want)
	}
	if err := store.Put(ctx, keyDigest, []byte(`{"format":3,"value":[]}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(ctx, store); err == nil || !strings.Contains(err.Error(), "has format 3") {
		t.Errorf("a newer format gives %v", err)
	}
	if err := Forget(ctx, store); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(ctx, store); err != nil || got.Target != nil || got.Digest != nil {
		t.Errorf("after Forget: %+v, %v", got, err)
	}
}
