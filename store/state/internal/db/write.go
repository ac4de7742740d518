package db

// Writer changes a File whose lock Update holds.
type Writer struct{ file *File }

// Update calls do with the lock held. A damaged page or row fails the file, and is returned as ErrDamaged.
func (f *File) Update(do func(Writer) error) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.recoverBoltPanic(&err)()
	return do(Writer{f})
}

// Begin opens the write transaction unless it is open.
func (w Writer) Begin() error { return w.file.begin() }

// Tables returns the tables of the open transaction. They are valid until the next commit.
func (w Writer) Tables() *Tables { return w.file.rows }

// Position returns the index and the term of the last applied entry.
func (w Writer) Position() (index, term uint64) { return w.file.index, w.file.term }

// Flush writes the changes of t to the open transaction, and extends the state hash by them.
func (w Writer) Flush(t *Tx) error {
	hash, err := t.flush(w.file.hash, &w.file.scratch)
	if err == nil {
		w.file.hash = hash
	}
	return err
}

// Digest returns the state hash that Flush would produce, without writing anything.
func (w Writer) Digest(t *Tx) [32]byte { return t.digest(w.file.hash) }

// Advance records that an entry is applied, and which command version is active after it.
func (w Writer) Advance(index, term, version uint64) {
	before := w.file.index
	w.file.index, w.file.term = index, term
	w.file.version.Store(version)
	w.Publish()
	w.file.recordStateHash(before)
}

// SkipTo moves to a later entry without applying those in between, as a restore does. Applied shows it only after Publish.
func (w Writer) SkipTo(index, term uint64) {
	w.file.index, w.file.term = index, term
	w.file.version.Store(0) // the caller may raise it
}

// Publish makes Applied return the current position and state hash.
func (w Writer) Publish() { w.file.latest.Store(&StateHash{w.file.index, w.file.hash}) }

// AddPending counts n changes for the next commit, and returns how many wait for it. Without any, Commit does nothing.
func (w Writer) AddPending(n int) int {
	w.file.pending += n
	return w.file.pending
}

// Commit ends the open transaction, and writes it to disk. An error is fatal.
func (w Writer) Commit() error { return w.file.commit() }

// Fail records a fatal error and returns it. Nothing is applied or read after it.
func (w Writer) Fail(err error) error { return w.file.fail(err) }
