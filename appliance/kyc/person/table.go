package person

// Approvers says who accepts a change.
type Approvers int

// Approvers, the fewest first.
const (
	Rules Approvers = iota
	OnePerson
	TwoPeople
	Nobody
)

// Kind is a way in which a proposal differs from a record.
type Kind string

// Kinds of change. A new person, a further document and a newer picture of the same face are none, so the rules accept them.
const (
	FirstFace        Kind = "first face"        // the first that the record ever has, with a document of its identity
	NameOrBirth      Kind = "name or birth"     // one of the two differs
	FirstBirth       Kind = "first birth"       // a first face, for a record that has only the name
	RevokedIdentity  Kind = "revoked identity"  // the same name, but the approval that brought it was revoked
	ImportedDocument Kind = "imported document" // another customer's file has its number, with this face and identity
	UnknownWallet    Kind = "unknown wallet"    // a wallet that no face binds, and that the customer's record does not have
	SharedWallet     Kind = "shared wallet"     // likewise, and another customer's record has it
	WholeIdentity    Kind = "whole identity"    // both differ, from the customer's or from the anchor's
	OtherFace        Kind = "other face"        // it does not match the face on file
	OtherWalletFace  Kind = "other wallet face" // there is none, and it does not match the selfie that came with a wallet
	ContestedFace    Kind = "contested face"    // there is none, and another person's application waits in review
	UnprovenFace     Kind = "unproven face"     // a first face, without a document that was read with the record's identity
	ExpiredFace      Kind = "expired face"      // the face on file is not kept any more
	RetiredFace      Kind = "retired face"      // every face that the record had is retired
	OtherHolder      Kind = "other holder"      // the document is on file with another face
	ImportedHolder   Kind = "imported holder"   // another customer's file has its number, and another face
	HeldDocument     Kind = "held document"     // another customer has it, and may be another person
	Appeal           Kind = "appeal"            // the session was rejected
)

// Approvers is the table of who may accept a change. It gives minimums: findings and a tenant's settings can ask for more.
func (k Kind) Approvers() Approvers {
	switch k {
	case FirstFace:
		return Rules
	case NameOrBirth, FirstBirth, RevokedIdentity, ImportedDocument, UnknownWallet:
		return OnePerson
	}
	return TwoPeople
}

// replacesFace reports whether accepting the change retires the faces that the record has.
func (k Kind) replacesFace() bool {
	return k == OtherFace || k == UnprovenFace || k == ExpiredFace || k == RetiredFace
}

// takesDocument reports whether accepting the change awards a document to another holder.
func (k Kind) takesDocument() bool { return k == OtherHolder || k == ImportedHolder }
