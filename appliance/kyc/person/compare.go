package person

import "slices"

// Similarity is the result of comparing two faces.
type Similarity int

// Results of a comparison.
const (
	NotCompared Similarity = iota // one of the faces is not kept
	Same
	Doubtful
	Different
	Unreadable // a picture is kept, but cannot be read at present
)

// Proposal is what a session, or a row of a file, would add to a record.
type Proposal struct {
	Entry
	// Claims holds the identities that were typed, read or imported. Each must agree with the record.
	Claims [][]Identity
	// Read is the one among them that a document proves, if there is one.
	Read []Identity

	// Similarity is how its face compares with ComparedWith, the first of the record's faces that is still kept.
	Similarity   Similarity
	ComparedWith *Entry
	// Holders holds the other people who are on file with its documents.
	Holders []Holder

	// ByWallet means that a wallet stands for the document. IsUnbound means that no signed portrait has matched its selfie, if
	// it has one, so that the face is only known to be that of whoever holds the phone.
	ByWallet, IsUnbound bool
	// Contradicts is the entry with an unproven selfie that its face does not match, or nil.
	Contradicts *Entry
	// Rival is a session in review under the same reference that clearly shows another person, or empty.
	Rival string
}

// Holder is an entry of another person that has a proposal's document.
type Holder struct {
	*Entry
	Similarity Similarity
	IsImported bool // the bank's file has the document, or its number, for that person
	ByNumber   bool // only that number says so
}

// Change is one difference between a proposal and a record.
type Change struct {
	Kind    Kind
	Against string // the session to compare with
	// Keeps means that accepting it leaves every face and every document where it is.
	Keeps bool `json:",omitempty"`
}

// Changes holds all differences of a proposal.
type Changes []Change

// Compare returns what accepting a proposal would change. Every way onto a record asks it.
func Compare(r Record, p *Proposal) Changes {
	all := slices.Concat(compareIdentity(r, p), compareFace(r, p), compareRival(r, p), compareHolders(r, p), compareWallet(r, p))
	for i, c := range all {
		all[i].Keeps = p.ByWallet && (c.Kind.replacesFace() || c.Kind.takesDocument())
	}
	return all
}

// compareRival keeps a record without a face from going to whichever of two people is decided first.
func compareRival(r Record, p *Proposal) Changes {
	if p.Rival == "" || r.HadFace() {
		return nil
	}
	return Changes{{Kind: ContestedFace, Against: p.Rival}}
}

// compareWallet has people judge a wallet that only a name ties to a record, because names are shared.
func compareWallet(r Record, p *Proposal) (all Changes) {
	if p.Contradicts != nil && slices.Contains(r, p.Contradicts) {
		all = append(all, Change{Kind: OtherWalletFace, Against: p.Contradicts.Session})
	}
	if !p.IsUnbound || len(p.Read) == 0 { // a forgery names nobody
		return all
	}
	isKnown := slices.ContainsFunc(r, func(e *Entry) bool { return slices.ContainsFunc(p.Documents, e.Holds) })
	if len(r) > 0 && !isKnown {
		all = append(all, Change{Kind: UnknownWallet, Against: r[len(r)-1].Session})
	}
	return all
}

// Has reports whether a session is on the record with these pictures and this typed identity. It then proposes nothing, so that
// approving it again neither renames the customer nor revives a face.
func (r Record) Has(e *Entry) bool {
	own := r.Newest(func(known *Entry) bool { return known.Session == e.Session })
	if own == nil || !own.IsLive() {
		return false
	}
	isNew := func(picture string) bool { return !slices.Contains(own.Pictures, picture) }
	return own.Typed == e.Typed && !slices.ContainsFunc(e.Pictures, isNew)
}

// RestsOnLink reports whether a proposal's identity or face would take more people than its changes do, were its subject not linked.
func RestsOnLink(r Record, p *Proposal, changes Changes) bool {
	own := r.Where(func(e *Entry) bool { return e.Subject == p.Subject })
	alone := slices.Concat(compareIdentity(own, p), compareFace(own, p), compareWallet(own, p))
	return len(own) < len(r) && alone.Approvers() > changes.Approvers()
}

func compareIdentity(r Record, p *Proposal) Changes {
	current := r.Current()
	if current == nil || (current.Organisation && p.FromFile) { // a company may be renamed
		return nil
	}

	for _, anchor := range r.anchors() {
		if max(p.differ(anchor.Spellings), p.differ(anchor.First)) == OtherIdentity {
			return Changes{{Kind: WholeIdentity, Against: anchor.Session}}
		}
	}

	switch difference := p.differ(current.withFirstBirth()); {
	case current.IsLive() && r.hasDocument(p):
		return nil
	case difference == OtherIdentity:
		return Changes{{Kind: WholeIdentity, Against: current.Session}}
	case difference == ChangedIdentity:
		return Changes{{Kind: NameOrBirth, Against: current.Session}}
	case !current.IsLive():
		return Changes{{Kind: RevokedIdentity, Against: current.Session}}
	}
	return nil
}

// withFirstBirth returns an entry's spellings. Those without a date of birth get the first one, because a row that leaves it out must
// not make every date agree.
func (e *Entry) withFirstBirth() []Identity {
	all := slices.Clone(e.Spellings)
	for i := range all {
		if all[i].Birth == "" && len(e.First) > 0 {
			all[i].Birth = e.First[0].Birth
		}
	}
	return all
}

// hasDocument reports whether a proposal only shows a document again that was accepted with that identity, and so renames nobody.
// A customer may have passports in two names.
func (r Record) hasDocument(p *Proposal) bool {
	return p.Typed == "" && r.Newest(func(e *Entry) bool {
		isAccepted := !e.FromFile && !e.Replaced && len(e.Spellings) > 0
		isSame := p.differ(e.Spellings) == SameIdentity || (len(e.shown) > 0 && p.differ(e.shown) == SameIdentity)
		return isAccepted && isSame && slices.ContainsFunc(p.Documents, e.Holds)
	}) != nil
}

// differ returns the largest difference between the proposal's claims and an identity.
func (p *Proposal) differ(from []Identity) (worst Difference) {
	for _, claim := range p.Claims {
		worst = max(worst, Differ(claim, from))
	}
	return worst
}

func compareFace(r Record, p *Proposal) Changes {
	faces := r.Faces()
	last := r.Newest(func(e *Entry) bool { return e.Face != NoFace })

	switch {
	case p.differsFromFace():
		return Changes{{Kind: OtherFace, Against: p.ComparedWith.Session}}
	case p.FromFile: // two people vouch for an import's pictures
		return nil
	case len(faces) == 0 && last != nil:
		return Changes{{Kind: RetiredFace, Against: last.Session}}
	case p.Face == NoFace || p.IsUnbound || len(r) == 0:
		return nil
	case p.Face == Portrait && r.HadFace():
		return nil
	}

	had := r.Newest(func(e *Entry) bool { return e.Face == Selfie || e.Face == Imported })
	switch {
	case had == nil:
		return compareFirstFace(r, p)
	case p.Similarity == Same && p.ComparedWith.Face != Portrait:
		return nil
	case faces[0].Face == Portrait:
		return Changes{{Kind: RetiredFace, Against: had.Session}}
	}
	return Changes{{Kind: ExpiredFace, Against: faces[0].Session}}
}

// differsFromFace reports whether the comparison speaks against the proposal. A portrait or an archive's picture may be ten years
// old, so only a clear mismatch counts if one of them is on either side, except that a selfie must match an imported face.
func (p *Proposal) differsFromFace() bool {
	if p.Similarity == Doubtful {
		return p.Face == Selfie && p.ComparedWith.Face != Portrait
	}
	return p.Similarity == Different || p.Similarity == Unreadable
}

func compareFirstFace(r Record, p *Proposal) Changes {
	current := r.Current()
	if current == nil || p.Similarity == Same {
		return Changes{{Kind: FirstFace}}
	}

	// One person can change a name, but must not thereby give a customer without a face to a stranger.
	known := [][]Identity{current.Spellings}
	for _, anchor := range r.anchors() {
		known = append(known, anchor.Spellings, anchor.First)
	}
	differs := func(forms []Identity) bool { return Differ(p.Read, forms) != SameIdentity }
	hasBirth := func(forms []Identity) bool { return haveSameBirth(p.Read, forms) }
	switch {
	case len(p.Read) == 0 || slices.ContainsFunc(known, differs):
		return Changes{{Kind: UnprovenFace, Against: current.Session}}
	case !slices.ContainsFunc(known, hasBirth):
		return Changes{{Kind: FirstBirth, Against: current.Session}}
	}
	return Changes{{Kind: FirstFace}}
}

func compareHolders(r Record, p *Proposal) (all Changes) {
	for _, h := range p.Holders {
		if kind := compareHolder(r, p, h); kind != "" {
			all = append(all, Change{Kind: kind, Against: h.Session})
		}
	}
	return all
}

// compareHolder returns what a proposal would take from another customer, or "".
func compareHolder(r Record, p *Proposal, h Holder) Kind {
	difference := p.differ(h.Spellings)
	switch {
	case !h.ByNumber && h.Similarity != Same && h.Similarity != NotCompared:
		return OtherHolder
	case h.ByNumber && h.Similarity != Same && difference == OtherIdentity: // countries issue the same numbers
		return ""
	case h.Similarity == Different:
		return ImportedHolder
	case p.IsUnbound && !h.ByNumber && h.Similarity == NotCompared: // no search for a face would find this duplicate
		return SharedWallet
	}

	hasFaceToMatch := h.IsImported || h.Face == Selfie
	isTheirs := difference == SameIdentity && (h.Similarity == Same || !hasFaceToMatch)
	switch {
	case !isTheirs || len(compareIdentity(r, p)) > 0:
		return HeldDocument
	case h.IsImported:
		return ImportedDocument
	}
	return ""
}

// Approvers returns who may accept all of the changes.
func (all Changes) Approvers() (most Approvers) {
	for _, c := range all {
		most = max(most, c.Kind.Approvers())
	}
	return most
}

// Has reports whether one of the changes is of one of the kinds.
func (all Changes) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(all, func(c Change) bool { return slices.Contains(kinds, c.Kind) })
}

// ReplacesFace reports whether accepting the changes retires the record's faces.
func (all Changes) ReplacesFace() bool {
	return slices.ContainsFunc(all, func(c Change) bool { return c.Kind.replacesFace() && !c.Keeps })
}

// ChangesIdentity reports whether accepting the changes gives the customer their name anew.
func (all Changes) ChangesIdentity() bool {
	return all.Has(NameOrBirth, RevokedIdentity, WholeIdentity)
}

// EarlierHolders returns the sessions of other people from whom accepting the changes takes a document.
func (all Changes) EarlierHolders() (sessions []string) {
	for _, c := range all {
		if c.Kind.takesDocument() && !c.Keeps {
			sessions = append(sessions, c.Against)
		}
	}
	return sessions
}

// Accept returns the entry that a proposal becomes if its changes are accepted.
func Accept(r Record, p *Proposal, changes Changes) *Entry {
	e := p.Entry
	current := r.Current()
	e.Names = current == nil || changes.ChangesIdentity() || (e.Typed != "" && e.Name != current.Name)

	// Showing a document again undoes neither a correction nor a change of name.
	onlyShowsDocument := !e.Names && e.Typed == "" && len(e.Spellings) > 0
	if onlyShowsDocument && (current.Corrected || p.differ(current.Spellings) != SameIdentity) {
		e.KeepsName = true
	}

	// Later faces must not be compared with a portrait that nobody could match.
	if e.Face == Portrait && len(r.Faces()) > 0 && p.Similarity != Same && !changes.ReplacesFace() {
		e.Face = NoFace
	}

	// A wallet replaces no face, and only its signed portrait can put one on file.
	if p.IsUnbound || slices.ContainsFunc(changes, func(c Change) bool { return c.Keeps }) {
		e.HasUnprovenSelfie = e.Face == Selfie
		e.Face = NoFace
	}
	return &e
}
