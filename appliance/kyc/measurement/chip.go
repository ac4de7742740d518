package measurement

import (
	"bytes"
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/chip"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
)

// ChipReport describes the chip that came with a document. It is for staff only, because it tells a forger what
// was noticed.
type ChipReport struct {
	Status  chip.Status `json:"status"`
	Problem string      `json:"problem,omitempty"` // why Status is not authentic
	Clone   chip.Clone  `json:"clone"`
	Proof   chip.Proof  `json:"proof,omitempty"` // what has excluded a copy
	// Signer and CSCA are the subjects of the certificates.
	Signer     string    `json:"signer,omitempty"`
	CSCA       string    `json:"csca,omitempty"`
	SignedAt   time.Time `json:"signed_at,omitzero"`
	CRLChecked bool      `json:"crl_checked"`
	// TestCSCA means that the signature counts only because specimens are accepted.
	TestCSCA bool `json:"test_csca,omitempty"`
	// MRZ holds the lines of DG1, if the chip is authentic.
	MRZ []string `json:"mrz,omitempty"`
	// Matched means that the face match used the chip's portrait, and not the printed one.
	Matched bool `json:"matched"`
}

// SuspectsClone reports whether a wrong response stands against the chip. The report may be nil.
func (c *ChipReport) SuspectsClone() bool { return c != nil && c.Clone == chip.CloneSuspected }

// chipCheck holds what was measured of a chip. Its data is empty unless the chip is authentic.
type chipCheck struct {
	chip.Result
	test       bool             // the test CSCA certified the signer
	unanswered bool             // neither a response nor a proof came with its files
	portrait   *alignedFace     // nil if DG2 shows no face that can be read
	printed    *face.Comparison // of that with the printed portrait; nil if either is missing
	refuted    bool             // the printed portrait is good enough to judge, and does not match it
	matched    bool             // the face match used it
}

// ReadAccessFields returns the fields of a document's MRZ, or nil unless those that open its chip have passed their check digits.
func (v *Verifier) ReadAccessFields(ctx context.Context, in Evidence) (_ *mrz.Fields, err error) {
	defer recoverInto(&err)
	w := &verification{v: v, clock: newStopwatch(), onArrival: true}
	ctx, end := v.engine.Begin(ctx)
	defer end()
	pages, err := w.decodePages(ctx, in)
	if err != nil {
		return nil, err
	}

	var scans []*document.Scan
	for _, p := range pages {
		scans = append(scans, p.scan)
	}
	options := v.readOptions(nil)
	options.Text = document.TextNever // the customer is holding the document to the reader meanwhile
	read, best, err := v.engine.Documents.ReadScans(ctx, scans, options)
	if err != nil {
		return nil, err
	}
	found := read[best].MRZ
	if found == nil || !found.Checks[mrz.CheckNumber] || !found.Checks[mrz.CheckBirth] || !found.Checks[mrz.CheckExpiry] {
		return nil, nil
	}
	return &found.Fields, nil
}

// authenticateChip verifies the chip's signatures, if one was sent.
func (v *verification) authenticateChip(in Evidence) error {
	if in.Chip == nil {
		return nil
	}
	defer v.clock.startStage("chip")()
	c, err := v.v.checkChip(in.Chip, in.Nonce)
	if err != nil {
		return err
	}
	if in.CloneSuspected && c.Clone != chip.CloneExcluded { // Otherwise a copy would pass by not answering again.
		c.Clone = chip.CloneSuspected
	}
	v.chip = c
	return nil
}

// SuspectsClone reports whether a chip's files come with a wrong proof.
func (v *Verifier) SuspectsClone(files *chip.Files, nonce []byte) (bool, error) {
	c, err := v.checkChip(files, nonce)
	return err == nil && c.Clone == chip.CloneSuspected, err
}

func (v *Verifier) checkChip(files *chip.Files, nonce []byte) (*chipCheck, error) {
	issuer, err := v.testIssuer()
	if err != nil {
		return nil, err
	}
	// The key of the test CSCA is public, so importing its certificate must not make it count.
	isTest := func(c *chip.Certificate) bool { return c != nil && bytes.Equal(c.Raw, issuer.CSCA.Raw) }
	anchors := v.trust.CSCAs
	anchors.CSCAs = slices.DeleteFunc(slices.Clone(anchors.CSCAs), isTest)
	if v.acceptSpecimens {
		anchors.CSCAs = append(anchors.CSCAs, issuer.CSCA)
	}
	r := chip.Verify(*files, anchors, nonce)
	c := &chipCheck{Result: r, test: r.Status == chip.Authentic && isTest(r.CSCA)}
	c.unanswered = len(files.Response) == 0 && files.Proof == ""
	return c, nil
}

// signedMRZ returns the lines of an authentic chip's DG1, or nil.
func (v *verification) signedMRZ() []string {
	if v.chip == nil {
		return nil
	}
	return v.chip.MRZ
}

// measureChipPortrait finds the face in an authentic chip's DG2, and compares it with the printed portrait.
func (v *verification) measureChipPortrait(ctx context.Context) error {
	c := v.chip
	if c == nil {
		return nil
	}
	var err error
	if c.portrait, err = v.findSignedFace(ctx, c.Portrait); err != nil || c.portrait == nil || v.portrait == nil {
		return err
	}
	printed, err := v.v.engine.Faces.Compare(c.portrait.template, v.portrait.template)
	c.printed, c.refuted = &printed, !printed.Match && v.portrait.defect == ""
	return err
}

// compareWithChip compares the selfie with the chip's portrait, after it was compared with the printed one.
func (v *verification) compareWithChip(ctx context.Context) error {
	c := v.chip
	if c == nil || c.portrait == nil || v.selfie == nil {
		return nil
	}
	signed, copied, err := v.compareSelfie(ctx, c.portrait)
	if err != nil {
		return err
	}
	if v.copied == nil || copied.isCopy {
		v.copied = copied
	}
	if c.printed != nil && !c.printed.Match && v.comparison.Match && !signed.Match { // A poor portrait that matches is good enough.
		c.refuted = true
	}
	switch {
	case v.reading.chip != document.ChipAgrees: // It may be the chip of another document.
	case c.portrait.defect != "" && !signed.Match: // No retake would improve the chip's portrait.
	case c.refuted && v.comparison.Similarity > signed.Similarity: // A person must judge, so this must not reject.
	default:
		v.comparison, c.matched = signed, true
	}
	return nil
}

// matchedPortrait returns the portrait that the face match used.
func (v *verification) matchedPortrait() *alignedFace {
	if v.chip != nil && v.chip.matched {
		return v.chip.portrait
	}
	return v.portrait
}

// whyChipUnproven returns why the chip does not prove the document, or "" if it does.
func (v *verification) whyChipUnproven() string {
	switch c := v.chip; {
	case c.Status != chip.Authentic:
		return "the chip's data is not proven to be the issuer's"
	case c.Clone == chip.CloneSuspected:
		return "the chip may be a copy"
	case c.LacksProof() && !v.v.policy.TakesUnprovenChips: // whoever has once read the chip has these files
		return "the chip can prove that it is no copy, but has not"
	case v.document.Unfinished:
		return unfinishedNote
	case v.reading.chip != document.ChipAgrees || len(v.document.Conflicts) > 0 || v.several != "":
		return "the chip is not proven to be that of the pictured document"
	case !v.v.scope.hasSelfie() && (c.printed == nil || !c.printed.Match):
		return "the chip's portrait is not proven to be the printed one"
	case !v.v.scope.hasSelfie():
	case !c.matched:
		return "the face match did not use the chip's portrait"
	case c.refuted || (c.printed == nil || !c.printed.Match) && !v.comparison.Match:
		return "the chip's portrait is not proven to show the document's holder"
	}
	return ""
}

// holderQuery returns the screening query for the document's holder, with whatever else an authentic chip calls them.
func (v *verification) holderQuery() match.Query {
	q := HolderQuery(v.document)
	if v.signedMRZ() == nil {
		return q
	}
	signed := HolderQuery(v.document.OfChip(v.chip.MRZ))
	surname, given, _ := strings.Cut(v.chip.FullName, "<<")
	if full := strings.Join(strings.Fields(strings.ReplaceAll(given+" "+surname, "<", " ")), " "); CheckExpectedName(full) == nil {
		signed.Names = append(signed.Names, full)
	}
	q.Names = appendMissing(q.Names, signed.Names)
	if v.reading.chip != document.ChipAgrees {
		q.Births, q.Documents = appendMissing(q.Births, signed.Births), appendMissing(q.Documents, signed.Documents)
		q.Nationalities = appendMissing(q.Nationalities, signed.Nationalities)
	}
	return q
}

func appendMissing[T comparable](to, all []T) []T {
	for _, one := range all {
		if !slices.Contains(to, one) {
			to = append(to, one)
		}
	}
	return to
}

// addChip adds the chip's report and the assurance that it gives to a result.
func (v *verification) addChip(r *Result) {
	c := v.chip
	if c == nil {
		return
	}
	r.Chip = &ChipReport{
		Status:     c.Status,
		Clone:      c.Clone,
		Proof:      c.Proof,
		SignedAt:   c.SigningTime,
		CRLChecked: c.CRLChecked,
		TestCSCA:   c.test,
		MRZ:        c.MRZ,
		Matched:    c.matched,
	}
	if c.Err != nil {
		r.Chip.Problem = c.Err.Error()
	}
	if c.Signer != nil {
		r.Chip.Signer = c.Signer.Subject
	}
	if c.CSCA != nil {
		r.Chip.CSCA = c.CSCA.Subject
	}
	if v.whyChipUnproven() == "" {
		excluded := c.Clone == chip.CloneExcluded
		r.Assurance.Document, r.Assurance.CloningExcluded = ChipCheck, &excluded
		if !v.v.policy.TakesUnprovenChips { // the log commits to it, and a node of the release before would leave it out of an auditor's sample
			r.Assurance.ChipProof = string(c.Proof)
		}
	}
	if c.test {
		r.Assurance.Waived = append(r.Assurance.Waived, TestCSCA)
	}
}

// Trust holds the certificates against which signed evidence is checked. The zero value trusts nothing. Verifications
// share it, so its slices must be copied before anything is appended.
type Trust struct {
	CSCAs   chip.Anchors
	UIDAI   []*x509.Certificate // their keys sign Aadhaar's QR codes
	Wallets WalletTrust
}

// WithTrust returns a copy of v that trusts a tenant's certificates.
func (v *Verifier) WithTrust(t Trust) *Verifier {
	own := *v
	own.trust = t
	return &own
}
