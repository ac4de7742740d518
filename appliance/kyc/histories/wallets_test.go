package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/wallet/testwallet"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// walletVisit is a session of a history with wallets.
type walletVisit struct {
	*session.Session
	reference, named, face string // face is empty without a selfie
	byWallet, isBound      bool   // isBound means that a signed portrait shows the face
	isForged, isFraud      bool
	wasApproved, isErased  bool
}

// walletWorld is such a history.
type walletWorld struct {
	*rand.Rand
	t          *testing.T
	bank       *banktest.Bank
	issuer     *testwallet.Issuer
	hasSelfies bool
	isListed   bool
	visits     []*walletVisit
	story      []string
}

func (w *walletWorld) pick(words string) string {
	all := strings.Fields(words)
	return all[w.IntN(len(all))]
}

func (w *walletWorld) expect(rule string, holds bool) {
	w.t.Helper()
	require.True(w.t, holds, "want that %s:\n%s", rule, strings.Join(w.story, "\n"))
}

func (w *walletWorld) any(fits func(*walletVisit) bool) bool {
	return some(w.visits, func(v *walletVisit) bool { return !v.isErased && fits(v) })
}

// faces returns the sessions whose faces a subject's record has on file.
func (w *walletWorld) faces(subject string) (sessions []string) {
	record, err := w.bank.Cluster.Store.Person(kyctest.Bank, subject)
	require.NoError(w.t, err, "reading the record")
	for _, e := range record.Where((*person.Entry).HasFace) {
		sessions = append(sessions, e.Session)
	}
	return sessions
}

func (w *walletWorld) newVisit() *walletVisit {
	v := &walletVisit{named: w.pick("emeka emeka emeka ingrid listed")}
	v.face = w.pick(strings.Repeat(v.named+" ", 4) + "impostor")
	v.reference = w.pick(strings.Repeat("K-"+v.named+" ", 4) + "K-emeka K-new")
	return v
}

func (w *walletWorld) showPassport() {
	v := w.newVisit()
	v.Session = w.bank.Verify(v.reference, passportPicture(v.named), selfiePicture(v.face))
	v.wasApproved = v.State == state.Approved
	w.visits = append(w.visits, v)
	w.story = append(w.story, fmt.Sprintf("%s shows the passport of %s under %s: %s %v", v.face, v.named, v.reference, v.State, v.Reasons))
}

func (w *walletWorld) presentWallet() {
	v := w.newVisit()
	v.byWallet = true
	attributes, hasPortrait := passports[v.named].Attributes(), w.IntN(2) == 0
	if hasPortrait {
		w.bank.WithPortrait(attributes, passports[v.named])
	}
	v.isForged = w.IntN(6) == 0
	credential, err := w.issuer.Issue(attributes, nil, w.bank.Cluster.Now())
	require.NoError(w.t, err, "issuing")
	if v.isForged {
		credential.Disclosures = append(credential.Disclosures, credential.Disclosures[0])
	}

	phone := w.bank.OpenLink(v.reference).Present(credential)
	before := w.faces(phone.Session.Subject)
	var selfies []banktest.Picture
	if w.hasSelfies {
		selfies = append(selfies, selfiePicture(v.face))
	} else {
		v.face = ""
	}
	v.isBound = hasPortrait && v.face == v.named && !v.isForged
	v.Session = w.bank.Submit(phone.Session, selfies...)
	w.story = append(w.story, fmt.Sprintf("%q presents the wallet of %s (portrait %t, forged %t) under %s: %s %v", v.face, v.named, hasPortrait,
		v.isForged, v.reference, v.State, v.Reasons))

	w.checkDecision(v, hasPortrait)
	w.visits = append(w.visits, v)
	w.checkFaces(v, before)
}

// checkDecision bounds the rules' decision on a wallet from both sides.
func (w *walletWorld) checkDecision(v *walletVisit, hasPortrait bool) {
	isCustomer := func(o *walletVisit) bool { return o.reference == v.reference && o.wasApproved }
	holdsWallet := w.any(func(o *walletVisit) bool { return isCustomer(o) && o.byWallet && o.named == v.named })
	if v.State == state.Approved {
		w.expect("no forged wallet is approved", !v.isForged)
		w.expect("a listed holder is held", v.named != "listed" || !w.isListed)
		w.expect("a selfie matches the signed portrait", v.face == "" || !hasPortrait || v.isBound)
		w.expect("a customer's reference takes no unknown wallet without a face", v.isBound || holdsWallet || !w.any(isCustomer))
		showedFace := func(o *walletVisit) bool {
			return isCustomer(o) && o.face != "" && w.bank.State(o.Session) == state.Approved
		}
		hasOwnFace := w.any(func(o *walletVisit) bool { return isCustomer(o) && o.face == v.face })
		w.expect("the rules give a customer no second face", v.face == "" || hasOwnFace || !w.any(showedFace))
		isHeld := w.any(func(o *walletVisit) bool {
			return o.isFraud && !o.isForged && o.named == v.named && o.reference != v.reference
		})
		w.expect("the name of a confirmed finding holds a new wallet without a face", v.isBound || w.any(isCustomer) || !isHeld)
		return
	}

	w.expect("a forged wallet goes to review", !v.isForged || v.State == state.InReview)
	isRelated := w.any(func(o *walletVisit) bool {
		return o.reference == v.reference || (o.named == v.named && !o.isForged) || (o.face != "" && o.face == v.face)
	})
	isRelated = isRelated || some(w.visits, func(o *walletVisit) bool { return o.isFraud && o.face == v.face }) // an impostor's record stays
	isHonest := !v.isForged && (v.face == "" || v.face == v.named) && (v.named != "listed" || !w.isListed)
	w.expect("an honest newcomer is approved, even if a forgery has named them", isRelated || !isHonest)
}

// checkFaces checks what a decision on a wallet has done to the faces on file.
func (w *walletWorld) checkFaces(v *walletVisit, before []string) {
	v.wasApproved = v.wasApproved || w.bank.State(v.Session) == state.Approved
	after := w.faces(v.Subject)
	w.expect("only a signed portrait puts a face on file", v.isBound || !slices.Contains(after, v.Id))
	w.expect("a wallet replaces no face", !some(before, func(id string) bool { return !slices.Contains(after, id) }))
}

func (w *walletWorld) decideCase() {
	cases := filter(w.visits, func(v *walletVisit) bool { return !v.isErased && w.bank.State(v.Session) == state.InReview })
	if len(cases) == 0 {
		return
	}
	v := cases[w.IntN(len(cases))]
	outcome := state.Approved
	reason := "same_person"
	if w.IntN(2) == 0 {
		outcome, reason = state.Rejected, state.ReasonForged
	}
	isAlone := !w.any(func(o *walletVisit) bool { return o != v && slices.Contains(cases, o) && o.Subject == v.Subject })
	before := w.faces(v.Subject)
	for _, by := range staff["officer-pair"] {
		of := state.CaseID(v.Id)
		if _, err := w.bank.Reviews.Claim(w.t.Context(), by, of, nil); err == nil && w.bank.Vote(by, v.Session, outcome, reason) != nil {
			require.NoError(w.t, errorOf(w.bank.Reviews.Release(w.t.Context(), by, of, nil)), "releasing the case")
		}
	}
	require.NoError(w.t, w.bank.CatchUp(w.t.Context()), "following up")

	now := w.bank.State(v.Session)
	w.story = append(w.story, fmt.Sprintf("two officers want step %d %s: %s", slices.Index(w.visits, v)+1, outcome, now))
	v.isFraud = now == state.Rejected
	for _, o := range cases {
		o.wasApproved = o.wasApproved || w.bank.State(o.Session) == state.Approved
		w.expect("no people approve a forged wallet", !o.isForged || !o.wasApproved)
	}
	if v.byWallet && outcome == state.Approved && isAlone {
		w.checkFaces(v, before)
	}
}

func (w *walletWorld) reauthenticate() {
	v := w.newVisit()
	s, err := w.bank.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: v.reference})
	if err != nil || w.bank.TrySubmit(s, selfiePicture(v.face)) != nil {
		return
	}
	w.story = append(w.story, fmt.Sprintf("%s re-authenticates under %s: %s", v.face, v.reference, w.bank.State(s)))
	isOnFile := w.any(func(o *walletVisit) bool {
		return o.reference == v.reference && o.named != "" && o.face == v.face && o.wasApproved && (o.isBound || !o.byWallet)
	})
	w.expect("only a proven face re-authenticates", isOnFile || w.bank.State(s) != state.Approved)
	w.visits = append(w.visits, &walletVisit{Session: s, reference: v.reference, face: v.face})
}

func (w *walletWorld) erase() {
	if len(w.visits) == 0 {
		return
	}
	v := w.visits[w.IntN(len(w.visits))]
	if v.isErased || w.bank.Erase(v.Session) != nil {
		return
	}
	w.story = append(w.story, v.reference+" is erased")
	for _, o := range w.visits {
		o.isErased = w.bank.State(o.Session) == state.Erased
		w.expect("an erasure leaves no presentation", !o.isErased || len(w.bank.Cluster.Session(o.Id).Evidence) == 0)
	}
}

func (w *walletWorld) list() {
	if w.isListed {
		return
	}
	w.isListed = true
	w.bank.ActivateList(banktest.Entry("E-1", passports["listed"], "sanctions"))
	w.story = append(w.story, "listed is put on a list")
	for _, v := range w.visits {
		isOpen := func(o *walletVisit) bool { return o.Subject == v.Subject && w.bank.State(o.Session) == state.InReview }
		w.expect("a wallet's customer is screened again", v.named != "listed" || w.bank.State(v.Session) != state.Approved || w.any(isOpen))
	}
}

func TestRandomWalletHistories(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	from := numberFromEnv(t, "SEED", 1)
	for seed := from; seed < from+numberFromEnv(t, "HISTORIES", uint64(testtier.Sweep(12, 1000))); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := &walletWorld{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, bank: banktest.New(t), hasSelfies: seed%3 != 0}
			w.issuer = w.bank.TrustWalletIssuer("NL")
			if w.hasSelfies {
				w.bank.AgreeSettings(banktest.WalletSettings)
			} else {
				w.bank.AgreeSettings("wallet: {without_selfie: true, attributes: [family_name, given_name, birthdate, personal_administrative_number]}")
			}
			steps := []func(){w.presentWallet, w.presentWallet, w.presentWallet, w.showPassport, w.decideCase, w.decideCase, w.reauthenticate, w.erase, w.list}
			for range 24 {
				steps[w.IntN(len(steps))]()
			}
		})
	}
}
