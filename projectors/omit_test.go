package projectors

import "testing"

func TestFirstBuildOmitsPausedTenants(t *testing.T) {
	view := compileWith(t, tenantView, notesA, notesB, notesC)
	w := &inPlace{source: newSource(t, view), sink: continuing{newMemory()}}
	w.commit(insert(notesA, "1", "a", ""), insert(notesB, "1", "b", ""))
	check(t, w.mirror.DropTable(notesC.OID))
	w.r = w.runner(view, w.sink, func(cfg *Config) { cfg.InPlace = true })
	w.r.PauseBranches(map[string]string{"t_b": "a column is gone", "t_c": "a table is gone"})
	stop := w.run(w.r)
	w.reach(w.r, w.commit(insert(notesB, "2", "c", "")))
	wantDocuments(t, w.sink.memory, map[string]string{"t_a:1": `{"text":"a"}`})
	if omitted := w.r.generations.omittable(view); len(omitted) > 0 {
		t.Errorf("a rebuild would leave out %v", omitted)
	}
	_ = stop()
	w.start(view)
	w.load(notesC, textRow("1", "d", ""))
	w.wantWrites(3)
}
