package disk

// Cached makes a stream use the page cache, as on a file system without direct I/O.
func (w *DirectWriter) Cached() {
	_ = w.setDirect(false)
	w.direct = false
}
