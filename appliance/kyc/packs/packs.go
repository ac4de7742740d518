// Package packs tells the services which model packs are in use: the active one and, during a migration, one
// other. It must never let templates of two packs be compared; each template carries the name of its model.
package packs

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"gatehouse/engine"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ErrNotLoaded means that this node has not yet fetched or loaded the active pack.
var ErrNotLoaded = errors.New("the active model pack is not loaded on this node yet")

// Source provides the packs in use.
type Source interface {
	// Current returns the packs that the node's state names now. It does not wait for a pack to load, and must
	// not be called inside a view of the state. Error: ErrNotLoaded.
	Current() (*Set, error)
}

// Pack is a loaded model pack.
type Pack struct {
	*engine.Engine
	Ref *command.ModelPack
}

// Model returns the id of the pack's template space.
func (p *Pack) Model() string { return p.Ref.Model }

// Calibration returns the pack's calibration.
func (p *Pack) Calibration() *pack.Calibration { return &p.Pack().Calibration }

// Set holds the packs in use at one point in time. It is immutable.
type Set struct {
	// Row is the replicated record that the set was made from.
	Row    *command.Models
	Active *Pack
	// Other is the next or the previous pack. It is nil if Row names none, or if this node has not loaded it.
	Other *Pack
}

// Current implements Source for packs that never change.
func (s *Set) Current() (*Set, error) { return s, nil }

// Fixed returns a set with only the pack of e.
func Fixed(e *engine.Engine) *Set {
	p := e.Pack()
	ref := &command.ModelPack{Name: p.ID, Model: p.Calibration.Match.EmbeddingID, Dimension: uint32(e.Faces.Dimension())}
	return &Set{Row: &command.Models{Active: ref}, Active: &Pack{Engine: e, Ref: ref}}
}

// ForSession returns the pack that decides a session, and the remaining pack or nil. A canary takes its share of
// the sessions by a hash of their ids, so a retake is decided by the same pack on every node.
func (s *Set) ForSession(session string) (deciding, remaining *Pack) {
	sum := sha256.Sum256([]byte(session))
	if s.Other != nil && s.Row.Stage == state.StageCanary && binary.BigEndian.Uint64(sum[:])%100 < uint64(s.Row.CanaryPercent) {
		return s.Other, s.Active
	}
	return s.Active, s.Other
}
