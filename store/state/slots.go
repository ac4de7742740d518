package state

import (
	"slices"

	"gatehouse/store/command"
)

// Names of the evidence slots.
const (
	SlotFront  = "document_front"
	SlotBack   = "document_back" // the only slot that a session can ask for although it has no picture yet
	SlotSelfie = "selfie"
	SlotChip   = "chip"
	SlotWallet = "wallet"
	// FramePrefix starts the slot of a liveness frame; its number follows.
	FramePrefix = "liveness_frame_"
)

// SlotKind says what a slot holds.
type SlotKind int

// Kinds of slots.
const (
	PictureSlot SlotKind = iota + 1 // a photo or scan, which can be asked for again
	FrameSlot                       // a picture from a video of the customer
	ChipSlot                        // all files of one reading of a document's chip
	WalletSlot                      // a wallet's presentation, in place of the document's pictures
)

// Size limits of evidence.
const (
	maxPictureBytes = 100 << 20 // as much as the engine decodes
	maxFrameBytes   = 20 << 20  // more than any video frame needs
	maxChipBytes    = 4 << 20   // chips hold a few hundred KiB at most
	maxWalletBytes  = 4 << 20   // twice the limit of a wallet's response
)

// sinceChip is the version from which a session has a nonce and accepts chip data.
const sinceChip = 5

// Slot describes a place for evidence in a session.
type Slot struct {
	Name     string
	Kind     SlotKind
	Tries    uint32 // how many captures it accepts: too few to try for a lucky pass
	MaxBytes int64
	Required bool   // must be filled before the session is submitted
	Since    uint32 // the command version that introduced it
}

// Slots returns all evidence slots, in the order in which people see them.
func Slots() []Slot {
	return []Slot{
		{SlotFront, PictureSlot, 3, maxPictureBytes, true, 1},
		{SlotBack, PictureSlot, 3, maxPictureBytes, false, 1},
		{SlotSelfie, PictureSlot, 3, maxPictureBytes, true, 1},
		{FramePrefix + "1", FrameSlot, 2, maxFrameBytes, false, 1},
		{FramePrefix + "2", FrameSlot, 2, maxFrameBytes, false, 1},
		{FramePrefix + "3", FrameSlot, 2, maxFrameBytes, false, 1},
		{FramePrefix + "4", FrameSlot, 2, maxFrameBytes, false, 1},
		{FramePrefix + "5", FrameSlot, 2, maxFrameBytes, false, 1},
		{SlotChip, ChipSlot, 3, maxChipBytes, false, sinceChip},
		{SlotWallet, WalletSlot, 0, maxWalletBytes, false, sinceWallets}, // no upload can fill it
	}
}

// LookupSlot returns the slot with a name, or the zero Slot, which accepts nothing.
func LookupSlot(name string) Slot {
	for _, s := range Slots() {
		if s.Name == name {
			return s
		}
	}
	return Slot{}
}

// IsPicture reports whether the slot's evidence may be given to a picture decoder or viewer.
func (s Slot) IsPicture() bool { return s.Kind == PictureSlot || s.Kind == FrameSlot }

// MaxTries returns how many captures a slot accepts, or 0 for an unknown slot.
func MaxTries(slot string) uint32 { return LookupSlot(slot).Tries }

// SlotsOfKind returns the names of the slots of a kind.
func SlotsOfKind(kind SlotKind) []string {
	return slotNames(func(s Slot) bool { return s.Kind == kind })
}

// RequiredSlots returns the slots that a session of a kind must fill before it is submitted.
func RequiredSlots(kind string) []string {
	return slotNames(func(s Slot) bool { return s.Required && AcceptsSlot(kind, s.Name) })
}

// MissingSlots returns the slots that a session must still fill before it is submitted.
func MissingSlots(s *command.Session) []string {
	return slices.DeleteFunc(RequiredSlots(s.Kind), func(slot string) bool { return !TakesSlot(s, slot) || EvidenceIn(s, slot) != nil })
}

func slotNames(keep func(Slot) bool) (names []string) {
	for _, s := range Slots() {
		if keep(s) {
			names = append(names, s.Name)
		}
	}
	return names
}

// EvidenceIn returns the evidence in a slot of a session, or nil.
func EvidenceIn(s *command.Session, slot string) *command.Evidence {
	if i := slices.IndexFunc(s.Evidence, func(e *command.Evidence) bool { return e.Slot == slot }); i >= 0 {
		return s.Evidence[i]
	}
	return nil
}

// Pictures returns the pictures among some evidence.
func Pictures(all []*command.Evidence) []*command.Evidence {
	return slices.DeleteFunc(slices.Clone(all), func(e *command.Evidence) bool { return !LookupSlot(e.Slot).IsPicture() })
}
