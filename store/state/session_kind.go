package state

import (
	"gatehouse/store/command"
)

// Kinds of sessions that collect evidence. See also KindMonitoring.
const (
	KindIdentity         = "identity"         // a document and a selfie: the only kind that verifies a person
	KindReauthentication = "reauthentication" // a selfie, compared with the face of an approved identity verification
	KindDocument         = "document"         // a document alone, which says nothing about who presented it
)

// sinceKinds is the version from which there are re-authentications, document checks and cancelled sessions.
const sinceKinds = 5

// NeedsDocument reports whether sessions of a kind check a document.
func NeedsDocument(kind string) bool { return kind != KindReauthentication }

// NeedsSelfie reports whether sessions of a kind look at the person, and so can have a challenge.
func NeedsSelfie(kind string) bool { return kind != KindDocument }

// AcceptsSlot reports whether sessions of a kind have a use for evidence in a slot.
func AcceptsSlot(kind, slot string) bool {
	if slot == SlotSelfie || LookupSlot(slot).Kind == FrameSlot {
		return NeedsSelfie(kind)
	}
	return NeedsDocument(kind)
}

// IsReauthentication reports whether a session is a re-authentication. It has no identity and enrols no face.
func IsReauthentication(s *command.Session) bool { return s.GetKind() == KindReauthentication }

// VerifiesPerson reports whether the approval of a session establishes who a person is.
func VerifiesPerson(s *command.Session) bool {
	return NeedsDocument(s.Kind) && NeedsSelfie(s.Kind) && !IsMonitoring(s)
}

// GivesFace reports whether a session on file says what the customer looks like.
func GivesFace(s *command.Session) bool {
	return (VerifiesPerson(s) && !LacksSignedFace(s)) || (HasImportedFace(s) && !s.Past.GetRevoked())
}
