package packs

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"gatehouse/store/command"
)

// Status says which packs a node has loaded. Nodes send it to each other.
type Status struct {
	Active LoadState `json:"active"`
	Other  LoadState `json:"other,omitzero"`
	// Warning is set if --models names a pack that the cluster does not use.
	Warning string `json:"warning,omitempty"`
}

// LoadState is the state of one pack on one node.
type LoadState struct {
	Name   string `json:"name"`
	Model  string `json:"model"`
	SHA256 string `json:"sha256,omitempty"`
	Loaded bool   `json:"loaded"`
	// Detail says why the pack is not loaded.
	Detail string `json:"detail,omitempty"`
}

// String returns the pack's name and, if it is not loaded, the reason.
func (l LoadState) String() string {
	if l.Detail == "" {
		return l.Name
	}
	return fmt.Sprintf("%s (not loaded: %s)", l.Name, l.Detail)
}

// NodeStatus is the last Status that a member has reported. It is empty for a node of an earlier release.
type NodeStatus struct {
	Node, Name string
	Reachable  bool
	Status
}

// Find returns the state of a pack, which a node that lags behind may still have in another role.
func (s Status) Find(ref *command.ModelPack) (LoadState, bool) {
	for _, l := range []LoadState{s.Active, s.Other} {
		if ref != nil && l.Name == ref.Name && l.Model == ref.Model && l.SHA256 == hex.EncodeToString(ref.Sha256) {
			return l, true
		}
	}
	return LoadState{}, false
}

// Has reports whether the node has loaded a pack.
func (s Status) Has(ref *command.ModelPack) bool {
	l, _ := s.Find(ref)
	return l.Loaded
}

// Status returns the load state of the packs that the state names now.
func (r *Registry) Status() Status {
	row, err := r.readRow()
	if err != nil {
		return Status{Active: LoadState{Detail: err.Error()}}
	}
	return r.statusOf(row)
}

// Ready reports whether the active pack is loaded, and otherwise why not.
func (r *Registry) Ready() (ok bool, detail string) {
	l := r.Status().Active
	if l.Loaded {
		return true, ""
	}
	return false, fmt.Sprintf("the active model pack %s is not loaded: %s", l.Name, l.Detail)
}

func (r *Registry) statusOf(row *command.Models) Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := Status{Active: r.loadState(row.Active), Other: r.loadState(row.Other)}
	usesOwn := func(ref *command.ModelPack) bool {
		p := r.loaded(ref)
		return r.findLocal(ref) == r.Own || p != nil && p.Pack() == r.Own
	}
	if r.own != nil && !usesOwn(row.Active) && !usesOwn(row.Other) {
		s.Warning = fmt.Sprintf("--models is ignored: it names the pack %s, but the cluster uses %s; "+
			"remove --models, or move the cluster to that pack with 'gatehouse models import'", r.own.ref.Name, row.Active.Name)
	}
	return s
}

// loadState returns the state of a pack, or nothing for a nil ref. The caller holds mu.
func (r *Registry) loadState(ref *command.ModelPack) LoadState {
	if ref == nil {
		return LoadState{}
	}
	s := cmp.Or(r.slots[packKey(ref)], &slot{})
	l := LoadState{Name: ref.Name, Model: ref.Model, SHA256: hex.EncodeToString(ref.Sha256), Loaded: s.pack != nil}
	if !l.Loaded {
		l.Detail = cmp.Or(s.problem, "it is being fetched and loaded")
	}
	return l
}
