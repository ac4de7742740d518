package verification

import (
	"bytes"
	"maps"
	"sync"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// memoLife counts from a session's last picture, and lets the customer take the next one or the challenge.
const memoLife = 5 * time.Minute

// Memos holds what this node has measured in the pictures of open sessions as they arrived. That is personal data, so it is
// in memory only, and not for long. It is safe for concurrent use.
type Memos struct {
	store *records.Store
	limit int64 // bytes

	mu    sync.Mutex
	kept  map[sessionKey]keptMemo
	bytes int64
}

type sessionKey struct{ tenant, session string }

type keptMemo struct {
	memo    *measurement.Memo
	checked map[string][]byte // Evidence.Request by slot
	bytes   int64
	at      time.Time
}

// NewMemos returns an empty collection that holds at most limit bytes.
func NewMemos(store *records.Store, limit int64) *Memos {
	return &Memos{store: store, limit: limit, kept: map[sessionKey]keptMemo{}}
}

// Get returns a session's memo, or a new one. Whoever adds pictures to it must call Keep.
func (m *Memos) Get(row *command.Session) *measurement.Memo {
	m.mu.Lock()
	defer m.mu.Unlock()
	if k, ok := m.kept[sessionKey{row.Tenant, row.Id}]; ok {
		return k.memo
	}
	return &measurement.Memo{}
}

// Clone returns a copy of a session's memo for its verification, or nil if there is none.
func (m *Memos) Clone(row *command.Session) *measurement.Memo {
	m.mu.Lock()
	defer m.mu.Unlock()
	if k, ok := m.kept[sessionKey{row.Tenant, row.Id}]; ok {
		return k.memo.Clone()
	}
	return nil
}

// Keep records the memo in which a picture was checked, or drops it if there is no room. It evicts no other, because
// sessions end in about the order in which they begin: each memo would be evicted just before its use.
func (m *Memos) Keep(row *command.Session, checked *command.Evidence, memo *measurement.Memo) {
	key := sessionKey{row.Tenant, row.Id}
	k := keptMemo{memo: memo, checked: map[string][]byte{}, bytes: memo.Bytes(), at: m.store.Now()}
	m.mu.Lock()
	defer m.mu.Unlock()
	if earlier := m.kept[key]; earlier.memo == memo {
		k.checked = earlier.checked
	}
	k.checked[checked.Slot] = checked.Request
	m.drop(key)
	if k.bytes > 0 && m.bytes+k.bytes <= m.limit {
		m.kept[key] = k
		m.bytes += k.bytes
	}
}

// Has reports whether a picture was checked here, and is still in its session's memo.
func (m *Memos) Has(row *command.Session, e *command.Evidence) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	request, ok := m.kept[sessionKey{row.Tenant, row.Id}].checked[e.Slot]
	return ok && bytes.Equal(request, e.Request)
}

// Sweep drops the memos that have expired, or whose pictures this node has no more reason or right to read.
func (m *Memos) Sweep() {
	m.mu.Lock()
	all := maps.Clone(m.kept)
	m.mu.Unlock()
	for key, k := range all {
		if m.store.Now().Sub(k.at).Abs() > memoLife || !m.isOpen(key) {
			m.mu.Lock()
			m.drop(key)
			m.mu.Unlock()
		}
	}
}

// isOpen reports whether a session is undecided and its key at hand. An erasure, a locked tenant and a sealed node all
// take the key away.
func (m *Memos) isOpen(key sessionKey) bool {
	row, err := m.store.Session(key.tenant, key.session)
	if err == nil {
		_, err = m.store.SubjectKey(row.Tenant, row.Subject)
	}
	return err == nil && (row.State == state.Created || row.State == state.Collecting || row.State == state.Submitted)
}

func (m *Memos) drop(key sessionKey) {
	m.bytes -= m.kept[key].bytes
	delete(m.kept, key)
}
