package gallery

import "sync/atomic"

// maxUnlinked is the share of its nodes that an index may lose before it is built anew, because nothing replaces the
// links that led to them. TestGraphUpdate checks the recall at this limit.
const maxUnlinked = 0.1

// GraphStatus reports whether there is an HNSW index, and whether templates were enrolled or removed since it was built.
// An outdated index still gives valid results, but scans the new templates.
func (g *Gallery) GraphStatus() (exists, outdated bool) {
	gr := g.acquireGraph()
	if gr == nil {
		return false, false
	}
	defer gr.release()
	return true, gr.liveCount() != gr.live || g.hasNewerThan(gr.newest)
}

// inheritLinks copies the links of the gallery's present index, unless a full build is due. Rows are only appended, so
// nodes keep their IDs. Removed nodes are left out, because a face's neighbours tell what it looked like.
func (gr *graph) inheritLinks() {
	old := gr.gallery.acquireGraph()
	if old == nil {
		return
	}
	defer old.release()
	if old.M != gr.M || old.newest > gr.newest || !old.isCurrent() || !gr.isCurrent() {
		return
	}
	entry := old.entry.Load()
	entryID := uint32(entry) - 1
	unlinked := old.unlinked + old.live - old.liveCount()
	if entry == 0 || !old.hasNode(entryID) || float64(unlinked) > maxUnlinked*float64(old.live) {
		return
	}
	for id := range uint32(len(old.upperOffsets)) {
		if !old.hasNode(id) && id != entryID { // the entry point needs its links even if it has just been removed
			continue
		}
		row, s := old.locateNode(id)
		for layer := range old.topLayer(s.numbers[row]) + 1 {
			old.copyLiveLinks(gr.links(id, layer), old.links(id, layer))
		}
		gr.nodes.Add(1)
	}
	gr.entry.Store(entry)
	gr.inherited, gr.unlinked = old.newest, unlinked
}

// hasNode reports whether an ID belongs to a row of the index that has not been removed.
func (gr *graph) hasNode(id uint32) bool {
	b := &gr.blocks[id/blockRows]
	return id%blockRows < b.rows && b.isLive(id%blockRows)
}

func (gr *graph) copyLiveLinks(to, from []atomic.Uint32) {
	for i := range from {
		if link := from[i].Load(); link != 0 && gr.hasNode(link-1) {
			to[0].Store(link)
			to = to[1:]
		}
	}
}
