package membership

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// Directory holds the members and their CAs, from the state or from the latest report of another node.
// Without those reports, a node whose state is behind might know no node that could help it catch up.
type Directory struct {
	path    string
	log     *slog.Logger
	current atomic.Pointer[memberList]
	saved   atomic.Pointer[memberList] // the version on disk

	mu sync.Mutex // serialises writes to the file
}

// memberList holds the cluster's members at one log index.
type memberList struct {
	Format  int      `json:"format"`
	Index   uint64   `json:"index"`
	Members []Member `json:"members"`
	// Authorities holds the certificates of the trusted CAs, the active one first. If it is empty, the node
	// trusts only the issuer of its own certificate.
	Authorities [][]byte `json:"authorities,omitempty"`
	// Moved holds new addresses that members reported themselves, or that an operator set while this node was
	// stopped. Each applies until the cluster records a newer address.
	Moved map[string]AddressOverride `json:"moved,omitempty"`
	// Lost lists the members that a recovery excluded. They are treated as removed even if the state does not
	// record that yet.
	Lost []string `json:"lost,omitempty"`

	trusted []*x509.Certificate // Authorities, parsed
	// removedAt is when this node saw each member's removal. It does not survive a restart.
	removedAt map[string]time.Time
}

// inRemovalGrace reports whether m was removed so recently that it may not have learned of it yet.
func (k *memberList) inRemovalGrace(m *Member) bool {
	return m.Removed && time.Since(k.removedAt[m.Node]) < removalGrace
}

func (k *memberList) parseCAs() (err error) {
	k.trusted = make([]*x509.Certificate, len(k.Authorities))
	for i, der := range k.Authorities {
		if k.trusted[i], err = pki.Parse(der); err != nil {
			return err
		}
	}
	return nil
}

// AddressOverride is a change of a member's address that the cluster has not committed.
type AddressOverride struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// Member is a node's entry in the directory.
type Member struct {
	Node     string `json:"node"`
	Name     string `json:"name,omitempty"`
	Address  string `json:"address"`
	Key      string `json:"key"` // SHA-256 of its public key, hex
	Removed  bool   `json:"removed,omitempty"`
	Draining bool   `json:"draining,omitempty"`
	NoVote   bool   `json:"no_vote,omitempty"` // an inference node
}

// conflictsWith reports whether the member has this address or this non-empty name.
func (k *Member) conflictsWith(name, address string) bool {
	return k.Address == address || name != "" && k.Name == name
}

const directoryFormat = 1

func membersFromRows(rows []*command.Member) (all []Member) {
	for _, m := range rows {
		all = append(all, Member{m.Id, m.Name, m.Address, hex.EncodeToString(m.Key), m.RemovedNs != 0, m.Draining, m.NoVote})
	}
	return all
}

// OpenDirectory loads the member list that was last saved in dir.
func OpenDirectory(dir string, log *slog.Logger) (*Directory, error) {
	d := &Directory{path: filepath.Join(dir, "members.json"), log: log}
	nobody := &memberList{}
	d.current.Store(nobody)
	d.saved.Store(nobody)
	b, err := os.ReadFile(d.path)
	if errors.Is(err, os.ErrNotExist) {
		return d, nil
	}
	if err != nil {
		return nil, err
	}
	k := &memberList{}
	if err := errors.Join(json.Unmarshal(b, k), k.parseCAs()); err != nil || k.Format != directoryFormat {
		return nil, fmt.Errorf("%s is damaged, or was written by a newer release (format %d): %v", d.path, k.Format, err)
	}
	d.current.Store(k)
	d.saved.Store(k)
	return d, nil
}

// UpdateFromState copies the members and their CAs from the state, unless the directory is newer.
func (d *Directory) UpdateFromState(s *state.State) {
	var index uint64
	var rows []*command.Member
	var authority *command.Authority
	err := s.View(func(v *state.View) (err error) {
		index = v.Index()
		if rows, err = v.Members(); err != nil {
			return err
		}
		if authority, err = v.CA(); errors.Is(err, state.ErrNotFound) {
			return nil
		}
		return err
	})
	if err == nil && len(rows) > 0 {
		err = d.Set(index, membersFromRows(rows), trustedCAs(authority))
	}
	if err != nil {
		d.log.Error("the list of cluster members cannot be saved", "error", err)
	}
}

// Set stores the members and the CA certificates as of a log entry.
func (d *Directory) Set(index uint64, all []Member, authorities [][]byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.current.Load()
	if index < before.Index {
		return nil
	}
	k := &memberList{Format: directoryFormat, Index: index, Members: markRemoved(all, before.Lost), Authorities: authorities,
		Moved: map[string]AddressOverride{}, Lost: before.Lost}
	if err := k.parseCAs(); err != nil {
		return err
	}
	k.removedAt = maps.Clone(before.removedAt)
	for _, m := range k.Members {
		if moved, ok := before.Moved[m.Node]; ok && moved.From == m.Address {
			k.Moved[m.Node] = moved
		}
		if m.Removed && slices.ContainsFunc(before.Members, func(b Member) bool { return b.Node == m.Node && !b.Removed }) {
			if k.removedAt == nil {
				k.removedAt = map[string]time.Time{}
			}
			k.removedAt[m.Node] = time.Now()
		}
	}
	return d.write(k)
}

// RemovedNodes returns the removed members whose grace period has ended.
func (d *Directory) RemovedNodes() (all []string) {
	k := d.current.Load()
	for _, m := range k.Members {
		if m.Removed && !k.inRemovalGrace(&m) {
			all = append(all, m.Node)
		}
	}
	return all
}

// OverrideAddress overrides a member's address on this node only. Error: peer.ErrUnknown.
func (d *Directory) OverrideAddress(node, address string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := *d.current.Load()
	for _, m := range k.Members {
		if !m.Removed && (m.Node == node || m.Name == node) {
			k.Moved = maps.Clone(k.Moved)
			if k.Moved == nil {
				k.Moved = map[string]AddressOverride{}
			}
			k.Moved[m.Node] = AddressOverride{m.Address, address}
			return d.write(&k)
		}
	}
	return fmt.Errorf("%w: %s", peer.ErrUnknown, node)
}

// ObserveAddress records the address that a member reports for itself. The member's certificate authenticates
// it, so the address applies before any command is committed.
func (d *Directory) ObserveAddress(node, address string) error {
	at, err := d.Address(node)
	if err != nil || address == "" || address == at {
		return err
	}
	d.log.Info("a node has a new address", "node", node, "name", d.Name(node), "address", address, "before", at)
	return d.OverrideAddress(node, address)
}

func (d *Directory) write(k *memberList) error {
	d.current.Store(k)
	b, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	if err := disk.MkdirAll(filepath.Dir(d.path)); err != nil {
		return err
	}
	if err := disk.WriteFile(d.path, append(b, '\n'), 0o600); err != nil {
		return err
	}
	d.saved.Store(k)
	return nil
}

// retrySave writes a member list that could not be saved earlier, as on a full disk.
func (d *Directory) retrySave() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if k := d.current.Load(); k != d.saved.Load() {
		_ = d.write(k) // UpdateFromState has logged the error, and this is retried
	}
}

// TrustedCAs returns the fingerprints (SHA-256, in hex) of the CAs that this node trusts and has saved to
// disk.
func (d *Directory) TrustedCAs() (all []string) {
	for _, der := range d.saved.Load().Authorities {
		all = append(all, caFingerprint(der))
	}
	return all
}

// TLSIdentity returns a function that supplies the node's certificate and the directory's trusted CAs for a
// handshake. Until the directory knows a CA, the issuer of the node's own certificate is trusted.
func (d *Directory) TLSIdentity(i *Identity) func() (*peer.Identity, error) {
	return func() (*peer.Identity, error) {
		own, err := i.Current()
		if all := d.current.Load().trusted; err == nil && len(all) > 0 {
			return &peer.Identity{Certificate: own.Certificate, Authorities: all}, nil
		}
		return own, err
	}
}

// Index returns the index of the log entry that the directory reflects.
func (d *Directory) Index() uint64 { return d.current.Load().Index }

// ResetIndex resets the index, so that the next update from the state applies whatever its index is. After a
// recovery, entries that other nodes reported may no longer exist. The known members are kept until that
// update.
func (d *Directory) ResetIndex() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := *d.current.Load()
	if k.Index == 0 {
		return nil
	}
	k.Index = 0
	return d.write(&k)
}

// MarkLost removes members permanently, without a grace period. A lost member that turns out to be alive has
// a different history, and must not exchange terms and member lists with this node.
func (d *Directory) MarkLost(nodes []string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := *d.current.Load()
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return slices.Contains(k.Lost, node) })
	if len(nodes) == 0 {
		return nil
	}
	k.Format, k.Members, k.Lost = directoryFormat, markRemoved(k.Members, nodes), slices.Concat(k.Lost, nodes)
	return d.write(&k)
}

// markRemoved returns a copy of members in which the lost ones are marked as removed.
func markRemoved(members []Member, lost []string) []Member {
	members = slices.Clone(members)
	for i, m := range members {
		members[i].Removed = m.Removed || slices.Contains(lost, m.Node)
	}
	return members
}

// updateIfNewer returns the member list if it is newer than the given entry, and nil otherwise.
func (d *Directory) updateIfNewer(since uint64) *DirectoryUpdate {
	k := d.current.Load()
	if k.Index <= since {
		return nil
	}
	return &DirectoryUpdate{k.Index, k.Members, k.Authorities}
}

// All returns the current and the former members.
func (d *Directory) All() []Member { return d.current.Load().Members }

// Others returns the IDs of the current members except node.
func (d *Directory) Others(node string) (all []string) {
	for _, m := range d.All() {
		if !m.Removed && m.Node != node {
			all = append(all, m.Node)
		}
	}
	return all
}

// CopyTargets returns the other members on which node stores new data before it commits it, and how many of them must
// have it. Data needs two copies if the cluster has two such members, and a copy on an inference node does not count.
func (d *Directory) CopyTargets(node string) (others []string, copies int) {
	copies = 1
	for _, m := range d.All() {
		switch {
		case m.Node == node && m.NoVote:
			copies = 2
		case m.Node != node && !m.NoVote && !m.Removed:
			others = append(others, m.Node)
		}
	}
	return others, min(copies, len(others))
}

// IsInferenceNode reports whether a member never votes.
func (d *Directory) IsInferenceNode(node string) bool {
	return slices.ContainsFunc(d.All(), func(m Member) bool { return m.Node == node && m.NoVote })
}

// Name returns a member's display name, or its ID if it has none.
func (d *Directory) Name(node string) string {
	for _, m := range d.All() {
		if m.Node == node && m.Name != "" {
			return m.Name
		}
	}
	return node
}

func (d *Directory) find(node string) (*Member, error) {
	k := d.current.Load()
	for _, m := range k.Members {
		if m.Node == node {
			if m.Removed && !k.inRemovalGrace(&m) {
				return nil, fmt.Errorf("%w: %s was removed", peer.ErrUnknown, node)
			}
			return &m, nil
		}
	}
	return nil, fmt.Errorf("%w: %s", peer.ErrUnknown, node)
}

// Address returns a member's address. Error: peer.ErrUnknown.
func (d *Directory) Address(node string) (string, error) {
	m, err := d.find(node)
	if err != nil {
		return "", err
	}
	if moved, ok := d.current.Load().Moved[node]; ok && moved.From == m.Address {
		return moved.To, nil
	}
	return m.Address, nil
}

// Admit checks that node is a member with this key. Error: peer.ErrUnknown.
func (d *Directory) Admit(node string, key [32]byte) error {
	m, err := d.find(node)
	if err == nil && m.Key != hex.EncodeToString(key[:]) {
		err = fmt.Errorf("%w: %s presented a different key", peer.ErrUnknown, node)
	}
	return err
}
