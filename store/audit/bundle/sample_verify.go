package bundle

import (
	"crypto/hpke"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/audit/sample"
)

// sampleState is what a verifier holds of a bundle's sample.
type sampleState struct {
	checker *sample.Checker // nil unless the bundle answers the auditor's request
	context *hpke.Recipient // nil without a secret key
	// hasCheckpoint means that the leaves up to the request's checkpoint have its root.
	hasCheckpoint bool
}

func (m *manifest) hasSample() bool {
	return slices.ContainsFunc(m.Files, func(f manifestEntry) bool { return f.Name == drawName })
}

// beginSample adapts the options to a bundle with a sample. It covers a range that the auditor has verified before, so the
// request's checkpoint takes the place of their state.
func (v *verifier) beginSample() {
	r := v.o.Request
	switch {
	case r != nil && !v.m.hasSample():
		v.addSlip("the bundle has no sample, although you gave a request")
	case v.m.hasSample():
		v.o.State, v.o.FirstUse = nil, true
		v.v.HasSample = true
	}
}

// addSlip records a finding that is most likely the auditor's own mistake, and so blames nobody.
func (v *verifier) addSlip(detail string) {
	if v.addFinding(stepDraw, CodeDraw, nil, "%s", detail) {
		v.v.Finding.Meaning = "No sample was verified: that takes a bundle with a sample, and the request for it."
	}
}

// readDraw reads sample.json, which precedes the leaves.
func (v *verifier) readDraw(b []byte) error {
	var d draw
	if err := json.Unmarshal(b, &d); err != nil {
		return fmt.Errorf("%w: %w", errFormat, err)
	}
	r := v.o.Request
	if r == nil {
		v.addSlip("the bundle has a sample, which can only be verified with the request that you made")
		return nil
	}
	if err := r.Differ(d.Request); err != nil {
		v.addFinding(stepDraw, CodeDraw, nil, "%s", err)
		return nil
	}

	if v.m.Nonce != "" { // a closed log cannot take it
		v.o.Nonce = r.Nonce
	}
	v.sample.checker = sample.NewChecker(r, d.Customers)
	v.sample.checker.Save, v.sample.checker.Prove = v.o.Save, v.proveLater
	if v.o.Secret == nil {
		v.addFinding(stepDisclosures, CodeDisclosure, nil, "the sample's files can only be verified with your secret key")
		return nil
	}
	var err error
	if v.sample.context, err = hpke.NewRecipient(d.Enc, v.o.Secret.key, kdf(), aead(), sampleInfo(v.m.Origin, v.m.From, v.m.To)); err != nil {
		v.addFinding(stepDisclosures, CodeDisclosure, nil, "%s: %s", drawName, errOtherKey)
	}
	return nil
}

// addToSample takes a leaf that the tree has just got.
func (v *verifier) addToSample(l *audit.Leaf) {
	if v.sample.checker == nil {
		return
	}
	v.sample.checker.Add(l)
	if r := v.o.Request; !v.incomplete && v.tree.size == r.Events {
		v.sample.hasCheckpoint = v.m.Origin == r.Log && v.tree.root() == r.Root
	}
}

// checkPiece checks a piece of the sample. It returns an error only if its content cannot be saved.
func (v *verifier) checkPiece(name string, r io.Reader) error {
	if v.sample.context == nil || v.v.Finding != nil {
		return nil
	}
	c, err := newPieceCipher(v.sample.context, name)
	if err == nil {
		err = v.sample.checker.ReadPiece(&pieceReader{pieceCipher: c, r: r})
	}
	switch {
	case errors.Is(err, sample.ErrSave):
		return err
	case errors.Is(err, errOtherKey):
		v.addFinding(stepDisclosures, CodeDisclosure, nil, "%s: %s", name, err)
	case err != nil:
		v.addFinding(stepDraw, CodeDraw, nil, "%s: %s", name, err)
	}
	return nil
}

// proveLater verifies a leaf of another log of the tenant, which has followed this one.
func (v *verifier) proveLater(file []byte) (*audit.Leaf, error) {
	p, err := audit.ParseProof(file)
	if err != nil {
		return nil, err
	}
	l, err := audit.DecodeLeaf(p.Extra)
	if err != nil {
		return nil, err
	}
	if tenantOf(l) != v.m.Tenant || l.Log == v.m.Origin {
		return nil, errors.New("it is of no other log of the tenant")
	}
	c, err := v.o.Policy.Verify(p.Checkpoint, l.Log)
	if err != nil {
		return nil, err
	}
	return l, audit.VerifyInclusion(p.Extra, p.Index, c.Size, p.Hashes, c.Root)
}

// finishSample compares the sample with the draw, and its files with the log.
func (v *verifier) finishSample() {
	if v.sample.checker == nil || v.v.Finding != nil {
		return
	}
	if r := v.o.Request; !v.sample.hasCheckpoint {
		v.addFinding(stepDraw, CodeDraw, nil, "the bundle's log does not have the root of your request after %d events", r.Events)
		return
	}
	checked, err := v.sample.checker.Finish()
	if err != nil {
		v.addFinding(stepDraw, CodeDraw, nil, "%s", err)
		return
	}

	v.v.Sample = checked
	for _, f := range checked.Files {
		for _, fault := range f.Faults {
			v.addFinding(stepFiles, CodeFile, nil, "verification %s: %s", f.Session, fault)
		}
	}
}
