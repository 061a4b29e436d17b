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

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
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
		"folder":            {nil, nil},
		"edition":           {[]string{"cluster:", "edition: 2027\ncluster:"}, nil},
		"edition of a view": {[]string{"cache: {}", "cache: {}\nedition: 2027\nvalues: sql"}, nil},
		"secrets":           {[]string{"first", "second"}, nil},
		"addresses":         {[]string{"127.0.0.1", "127.0.0.2", "node: a", "node: b"}, nil},
		"memory":            {[]string{"64MiB", "128MiB", "dir: one", "dir: two"}, nil},
		"prefix":            {[]string{"shop:", "other:"}, []string{"redis.prefix"}},
		"slot":              {[]string{"tables:", "slot: other, tables:"}, []string{"source.slot"}},
		"missing queue":     {[]string{"    jobs: {queue: {}}\n", ""}, []string{"events.consumers.jobs"}},
		"no queue":          {[]string{"{queue: {}}", "{}"}, []string{"events.consumers.jobs"}},
		"type":              {[]string{"order.*", "orders.*"}, []string{"events.consumers.hook"}},
		"file of rules":     {[]string{"# rules", "# other rules"}, []string{"events.rules"}},
		"tables":            {[]string{"[public.orders]", "[public.*]"}, []string{"source.tables"}},
		"view":              {[]string{"[id]", "[id, total]"}, []string{"view orders"}},
		"name of a view":    {[]string{"view: orders", "view: sales"}, []string{"view orders", "view sales"}},
		"placement":         {[]string{"node: a", "node: a, views: {orders: b}"}, []string{"cluster.views"}},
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
	if got, want := configOf(t).Digest.Sum(), "15dc1cdf6f3cf1a6882ce006"; got != want {
		t.Errorf("digest is %s, want %s", got, want)
	}
}

// The digest is the one that earlier releases have stored for these files, in which they found no edition.
func TestDigestOfAnEarlierReleaseIsAccepted(t *testing.T) {
	stored := configOf(t).Digest
	stored["events.rules"], stored["source.schema_change"] = "26c7384f70cf3dda40869865", "d1cc2cbaf4fadcc70c660b50"
	if got := stored.Sum(); got != "28aa18050aa3a3ef36ef6225" {
		t.Fatalf("the sum is %s", got)
	}
	for name, c := range map[string]struct{ pairs, want []string }{
		"same files":    {nil, nil},
		"same default":  {[]string{"tables:", "schema_change: evolve, tables:"}, nil},
		"other setting": {[]string{"tables:", "schema_change: follow, tables:"}, []string{"source.schema_change"}},
		"other rules":   {[]string{"# rules", "# other rules"}, []string{"events.rules"}},
	} {
		own, err := DigestLike(load(t, c.pairs...), stored)
		if got := own.Differences(stored); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: the sections %q differ, %v", name, got, err)
		}
	}
}

func TestStoredTargetsOpenWithAnyEdition(t *testing.T) {
	store, err := control.OpenPebble(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	want := configOf(t).Target
	const files = `"tables": ["public.orders"], "files": [{"name": "o.yaml", "text": "view: orders\nedition: 2026\nfrom: public.orders\nfields: [id]\ncache: {}"}]`
	for _, text := range []string{`{"format": 1, "value": {` + files + `}}`, `{"format": 2, "value": {"edition": 2027, ` + files + `}}`} {
		if err := store.Put(t.Context(), keyTarget, []byte(text)); err != nil {
			t.Fatal(err)
		}
		got, err := ReadTarget(t.Context(), store)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := got.Definitions(); err != nil || len(got.Differences(want)) > 0 {
			t.Errorf("%s: %q differ, %v", text, got.Differences(want), err)
		}
	}
	if text := string(put(keyTarget, want).Value); !strings.Contains(text, `"edition":2027`) {
		t.Errorf("an earlier release reads other views from %s", text)
	}
}

func TestViewFileWithAnotherEditionIsNotStored(t *testing.T) {
	_, err := TargetOf(load(t, "cache: {}", "cache: {}\nedition: 2026"))
	if err == nil || !strings.Contains(err.Error(), `orders.yaml:5: edition: "2026" is not supported; remove the line`) {
		t.Errorf("got %v", err)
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
