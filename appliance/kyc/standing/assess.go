package standing

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Objection is something that stands against the approval of a session: a finding that it shares, a contact that is not
// harmless, or a change to what is on file.
type Objection struct {
	Reason  string // a reason code
	Text    string // for staff
	Session string // the one to compare with; may be empty
	// Finding is nil for the other two.
	Finding *Finding
	Ways    []Way
	// Victim means that the finding is about somebody who has used this person's reference, document or picture.
	Victim bool
	// OfPhotograph means that the face differs from an imported one, which may itself be wrong.
	OfPhotograph bool

	change   person.Kind // that an approval would accept, if any
	contacts []contact   // that it stands for
	keys     []string    // for Past.weighed
}

// Assessment says whether a session may be approved: by the rules if it has no objections, and otherwise by people.
type Assessment struct {
	Objections []Objection
	// KnownIdentity and KnownFace compare a returning customer with what is on file. They are nil for a new one.
	KnownIdentity *measurement.KnownIdentity
	KnownFace     *measurement.KnownFace
	// Basis and Delisted go into the decision's command.
	Basis    *command.Basis
	Delisted []*command.EntryRef

	applicant     *Applicant
	own           []*Standing // of the session's subject, and of the one that it would be linked to
	others        []*Standing // of those who have a similar face, or have presented the document
	matching      []measurement.Candidate
	held          *state.Clearance
	isTest        bool
	proposed      *proposed // nil if the approval would leave the record as it is
	otherPortrait bool      // a comparison with a portrait on either side has found a clear mismatch
	isReplay      bool      // the selfie's file is another customer's
	// further holds the customers that the rules have shown to the reviewers for their means or dates of birth.
	further []measurement.Candidate
}

// Assess returns what stands against the approval of a session. It reads the rows of its person and of those who share its
// face or document, and no others.
func (s *Service) Assess(ctx context.Context, a *Applicant) (_ *Assessment, err error) {
	if a.Found == nil && a.Session.Kind == state.KindDocument { // no rule sees this search, so it gives no finding
		if err := s.search(ctx, a); err != nil {
			return nil, err
		}
	}

	out := &Assessment{applicant: a}
	if out.matching, err = s.matching(a.Found); err != nil {
		return nil, err
	}
	if err := s.Store.State.View(out.read); err != nil {
		return nil, err
	}
	out.dropChanceResemblances()
	steps := []func(context.Context, *Assessment) error{
		s.findChanges, s.checkClearance, s.checkFindings, s.checkNamesakes, s.checkChanges, s.checkReplay, s.checkSetAside,
		s.checkContacts,
	}
	for _, step := range steps {
		if err := step(ctx, out); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// read loads the standings in one view, together with their revisions.
func (r *Assessment) read(v *state.View) error {
	a, tenant := r.applicant, r.applicant.Session.Tenant
	t, err := v.Tenant(tenant)
	if err != nil {
		return err
	}
	r.isTest = t.Test != ""
	subjects := []string{a.Session.Subject}
	if a.SameAs != "" {
		subjects = append(subjects, a.SameAs)
	}
	own := len(subjects)
	for _, c := range r.matching {
		subjects = append(subjects, c.Subject)
	}
	indexes := slices.Concat(a.Documents, a.numbers, records.SuspectNumbers(a.numbers))
	for _, d := range a.similar.sought {
		if len(v.Sharers(tenant, d)) > 0 { // the others would only lengthen the command
			indexes = append(indexes, d)
		}
	}
	r.Basis = v.Basis(tenant, slices.Clone(subjects), indexes)
	for _, d := range indexes {
		subjects = append(subjects, v.Sharers(tenant, d)...)
	}

	seen := map[string]bool{}
	for i, subject := range subjects {
		if seen[subject] {
			continue
		}
		p, err := a.standingOf(v, subject)
		switch {
		case i > 0 && errors.Is(err, state.ErrNotFound): // a load test's, deleted since the search
			continue
		case a.Session.State == "" && errors.Is(err, state.ErrNotFound): // an import is about to create the subject
			p = &Standing{Subjects: []string{subject}, Record: &state.Record{}}
			r.own = append(r.own, p)
		case err != nil:
			return err
		case i < own:
			r.own = append(r.own, p)
		default:
			r.others = append(r.others, p)
		}
		for _, linked := range p.Subjects {
			seen[linked] = true
		}
	}
	return nil
}

// dropChanceResemblances leaves out the applicants without a finding whose face would not be a duplicate among the customers. Their
// list is smaller, and so has a lower threshold, at which it would send as many strangers to review as all customers do.
func (r *Assessment) dropChanceResemblances() {
	found := r.applicant.Found
	r.matching = slices.DeleteFunc(r.matching, func(c measurement.Candidate) bool {
		hasNoFinding := func(p *Standing) bool { return slices.Contains(p.Subjects, c.Subject) && len(p.Findings) == 0 }
		return c.Model == found.Model && c.Similarity < found.Subjects.Threshold && slices.ContainsFunc(r.others, hasNoFinding)
	})
}

// isWeighed reports whether people have approved this person in view of something. Another face inherits none of that.
func (r *Assessment) isWeighed(key string) bool {
	return !r.bringsOtherFace() && slices.ContainsFunc(r.own, func(p *Standing) bool { return p.weighed[key] })
}

func (r *Assessment) bringsOtherFace() bool {
	return r.proposed != nil && r.proposed.own.ReplacesFace()
}

// hasDisplaced reports whether two people have put the customer in the place of a finding's session, and so have weighed it.
// Another face inherits that only for the sessions under the same reference, which stay on the record as replaced.
func (r *Assessment) hasDisplaced(f *Finding) bool {
	if f.Kind != Fraud || f.Source == r.applicant.Session.Id {
		return false
	}

	record := r.own[0].Record
	isInherited := !r.bringsOtherFace() || record.Entry(f.row.Origin) != nil
	return isInherited && record.HasDisplaced(f.row.Origin)
}

// knowsLookAlike reports whether people have told this person apart from a subject with a similar face.
func (r *Assessment) knowsLookAlike(subject string) bool {
	return slices.ContainsFunc(r.own, func(p *Standing) bool { return p.knowsLookAlike(subject) })
}

// IsOfCustomer reports whether the session is a customer's, so that its approval takes on nobody new.
func (r *Assessment) IsOfCustomer() bool {
	return state.IsReauthentication(r.applicant.Session) || slices.ContainsFunc(r.own, (*Standing).IsCustomer)
}

// Has reports whether there is an objection with a reason.
func (r *Assessment) Has(reason string) bool {
	return slices.ContainsFunc(r.Objections, func(o Objection) bool { return o.Reason == reason })
}

// checkClearance objects while the judgements on a person's alerts wait for a second approver.
func (s *Service) checkClearance(ctx context.Context, r *Assessment) error {
	x := r.applicant.Session
	c, delisted, err := s.Screening.Clearance(ctx, x.Tenant, x.Subject, r.applicant.SameAs)
	if err != nil {
		return err
	}
	r.held, r.Delisted = c, delisted
	if state.IsReauthentication(x) { // the customer's status says what their alerts mean
		return nil
	}
	// No approval accepts a true match that is delisted, so another person's on that entry would hold them for good.
	isContradicted := func(m state.EarlierMatch) bool { return m.OfOther && c.OpenIn == "" && !r.isDelisted(m.List, m.Entry) }
	waits := len(c.Unconfirmed) > 0 || slices.ContainsFunc(c.Earlier, isContradicted)
	if waits && r.Basis != nil || r.Basis == nil && !c.IsClear() {
		r.Objections = append(r.Objections, Objection{Reason: screening.HitReason, Text: ownAlertText})
	}
	return nil
}

const ownAlertText = "this customer has an open screening alert or a true match from another verification, or shares an entry with a true match"

// checkFindings objects to each finding that the session shares, unless people have weighed it for this person.
func (s *Service) checkFindings(ctx context.Context, r *Assessment) error {
	for i, p := range slices.Concat(r.own, slices.DeleteFunc(slices.Clone(r.others), r.isRepetition)) {
		for _, f := range p.Findings {
			o, err := s.objectTo(ctx, r, f, i < len(r.own))
			if err != nil {
				return err
			}

			objects := len(o.keys) > 0
			if objects && state.IsReauthentication(r.applicant.Session) {
				if objects, err = s.stopsReauthentication(r, o); err != nil {
					return err
				}
			}
			if objects {
				r.Objections = append(r.Objections, o)
			}
		}
	}
	if found := r.applicant.Found; r.Basis != nil && !r.isTest && found != nil && found.Applicants != nil &&
		len(found.Applicants.Candidates) >= faces.MaxAttempts && !state.IsReauthentication(r.applicant.Session) {
		r.Objections = append(r.Objections, Objection{Reason: "duplicate.not_searched", Text: "this face has made too many attempts to look at them all"})
	}
	return nil
}

// objectTo returns the objection that a finding gives. It has no keys if the finding does not hold the session.
func (s *Service) objectTo(ctx context.Context, r *Assessment, f *Finding, isOwn bool) (o Objection, err error) {
	o = Objection{Reason: state.ReasonSharedFinding, Finding: f, Session: f.session.GetId()}
	hasDocument := shareAny(f.documents, slices.Concat(r.applicant.Documents, records.SuspectNumbers(r.applicant.numbers)))
	sameFace, err := s.sharedFace(ctx, r, f, isOwn || hasDocument)
	if err != nil {
		return o, err
	}
	if sameFace == "" && r.hasDisplaced(f) {
		return o, nil
	}

	// Only a judgement ends a person's own alert, unless no list has its entry any more.
	awaitsJudgement := f.Kind == Alert && isOwn && !r.isDelisted(f.List, f.Entry)
	isFinal := awaitsJudgement || (f.Kind == Fraud && f.Source == r.applicant.Session.Id)
	for i, way := range []Way{ByReference, ByFace, ByDocument} {
		if ![]bool{isOwn, sameFace != "", hasDocument}[i] {
			continue
		}
		o.Ways = append(o.Ways, way)

		key := f.keyOf(way)
		if f.Kind == Alert && isOwn { // it attaches to every face and document that comes on file, so one approval covers them all
			key = f.keyOf(ByReference)
		}
		if isFinal || !r.isWeighed(key) {
			o.keys = append(o.keys, key)
		}
	}
	if len(o.keys) > 0 && sameFace == "" && !state.IsReauthentication(r.applicant.Session) {
		o.Victim, err = s.isVictim(ctx, r, f, isOwn, hasDocument)
	}
	switch o.Text = describe(f, o.Ways); {
	case f.Kind == Alert && isOwn: // the state knows what its judgements demand
		o.Reason, o.Text = screening.HitReason, ownAlertText
	case f.Kind == Alert && sameFace != "":
		o.Reason, o.Session = state.ReasonSameFace, sameFace
	}
	return o, err
}

func (r *Assessment) isDelisted(list, entry string) bool {
	return slices.ContainsFunc(r.Delisted, func(e *command.EntryRef) bool { return e.List == list && e.Entry == entry })
}

// hasFaceOf reports whether the search for the applicant's selfie has found a session or blocklist entry.
func (r *Assessment) hasFaceOf(x *command.Session) bool {
	return slices.ContainsFunc(r.matching, func(c measurement.Candidate) bool { return c.ID == x.Id })
}

// sharedFace returns the session or blocklist entry through which a finding has the applicant's selfie, or "". If they are
// related in another way, it also compares them directly, which misses fewer faces than a search.
func (s *Service) sharedFace(ctx context.Context, r *Assessment, f *Finding, isRelated bool) (string, error) {
	for _, x := range f.faces {
		if r.hasFaceOf(x) {
			return x.Id, nil
		}
		if isRelated && state.NeedsSelfie(r.applicant.Session.Kind) {
			if k, err := s.compare(ctx, r.applicant, x, fromTemplate); err != nil || (k != nil && k.Comparison.Match) {
				return x.Id, err
			}
		}
	}
	return "", nil
}

// isVictim reports whether a finding that has only the applicant's reference or document is about somebody else.
func (s *Service) isVictim(ctx context.Context, r *Assessment, f *Finding, isOwn, hasDocument bool) (bool, error) {
	a := r.applicant
	if f.Kind == Alert { // whoever holds a listed document is listed
		return f.OfStranger && !hasDocument, nil
	}
	if f.Source == a.Session.Id {
		return false, nil
	}
	if f.isReplay() { // an approval that came later may be the replay that has worked
		return slices.ContainsFunc(r.own[0].OnFile, func(x *command.Session) bool { return x.Id < f.row.Origin }), nil
	}
	if known := r.own[0].faceOnFile(); a.Face == nil && known != nil {
		onFile, err := s.Faces.SelfieOf(ctx, known)
		if err != nil {
			return false, err
		}
		a = &Applicant{Session: a.Session, Face: onFile}
	}
	if state.ShowsPresenter(f.session, f.row) {
		if k, err := s.compare(ctx, a, f.session, fromTemplate); k != nil || err != nil {
			return err == nil && !k.Comparison.Match, err
		}
		if differs, err := s.differsFromPortrait(ctx, a, f.session); differs || err != nil {
			return differs, err
		}
	}
	if hasDocument && !state.NeedsSelfie(f.session.Kind) && !state.IsMonitoring(f.session) { // its stranger may have become the customer since
		if k, err := s.compareIfReadable(ctx, a, f.session, fromPictures); similarityOf(k) == person.Same || err != nil {
			return false, err
		}
	}
	if (isOwn && f.OfStranger) || (hasDocument && f.session.Marks.GetOtherHolder()) {
		return true, nil
	}

	// Whoever came later, under the reference of a row without a face, is not known to be the customer.
	isOnlyARow := isOwn && state.IsMonitoring(a.Session) && a.Face == nil
	if !isOnlyARow || f.Kind != Fraud || f.IsImported() || a.Session.Id > f.row.Origin {
		return false, nil
	}
	if len(f.faces) > 0 || hasDocument {
		return len(f.faces) > 0, nil
	}
	hasNumber, err := s.hasNumberOnRecord(ctx, f.session, r.own[0].Record)
	return !hasNumber, err
}

// joinWays lists what two sessions share, as in "reference, face and document".
func joinWays(ways []Way) (shared string) {
	for i, way := range ways {
		switch {
		case i == 0:
		case i == len(ways)-1:
			shared += " and "
		default:
			shared += ", "
		}
		shared += string(way)
	}
	return shared
}

// describe says in a clause what a session shares with a finding.
func describe(f *Finding, ways []Way) string {
	shared := joinWays(ways)
	switch {
	case f.Kind == Blocklist && slices.Contains(ways, ByName):
		return "somebody with this " + shared + " is on the blocklist"
	case f.Kind == Blocklist:
		return "this face is on the blocklist"
	case f.Kind == Alert && f.Confirmed:
		return "somebody with this " + shared + " is a true match of a screening list"
	case f.Kind == Alert:
		return "somebody with this " + shared + " has an open screening alert"
	case f.IsImported() && f.Confirmed:
		return "the bank's archive names somebody with this " + shared + " as a fraudster"
	case f.IsImported():
		return "the bank's archive connects this " + shared + " with a fraud"
	case f.Confirmed:
		return "a session with this " + shared + " was rejected for fraud"
	}
	return "a session with this " + shared + " is under suspicion"
}

// WithoutJudged returns a search result without the faces that must not hold this person: look-alikes and blocklist entries
// that people have told apart from them, attempts that an approval has seen or staff have dismissed, and replays of their own face.
func (r *Assessment) WithoutJudged(found measurement.SearchResult) measurement.SearchResult {
	isJudged := func(c measurement.Candidate) bool {
		if r.knowsLookAlike(c.Subject) || r.isWeighed((&Finding{key: c.ID}).keyOf(ByFace)) {
			return true
		}
		return slices.ContainsFunc(slices.Concat(r.own, r.others), func(p *Standing) bool {
			isLookAlike := slices.ContainsFunc(r.own[0].Subjects, p.knowsLookAlike)
			isReplay := slices.ContainsFunc(p.Findings, func(f *Finding) bool { return f.Source == c.ID && f.isReplay() })
			isSlip := slices.Contains(p.dismissed, c.ID) && p.session(c.ID).State == state.Rejected
			isNoAttempt := isReplay || p.Original != nil || isSlip
			return slices.Contains(p.Subjects, c.Subject) && (isLookAlike || isNoAttempt)
		})
	}
	lists := []*measurement.ListResult{&found.Subjects, &found.Blocklist}
	if found.Applicants != nil {
		found.Applicants = new(*found.Applicants)
		found.Applicants.Candidates = slices.DeleteFunc(slices.Clone(found.Applicants.Candidates), r.own[0].wasApprovedAfter)
		lists = append(lists, found.Applicants)
	}
	for _, l := range lists {
		l.Candidates = slices.DeleteFunc(slices.Clone(l.Candidates), isJudged)
		l.Further = slices.DeleteFunc(slices.Clone(l.Further), isJudged)
	}
	return found
}
