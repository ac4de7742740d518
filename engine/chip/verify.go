package chip

import (
	"errors"
	"fmt"
	"slices"
)

// Verify does passive authentication and, if that succeeds, judges the chip's proofs. The nonce is the challenge
// that the chip was given, or nil. A result can be Authentic and CloneSuspected at once: the data is genuine,
// and the chip is not.
func Verify(f Files, anchors Anchors, nonce []byte) Result {
	r := Result{Clone: CloneNotChecked}
	groups, err := r.authenticate(f, anchors)
	if r.Status, r.Err = statusOf(err), err; err != nil {
		r.CloneErr = errors.New("the chip's data is not authenticated")
		return r
	}
	r.judgeProofs(f, groups, anchors, nonce)
	return r
}

func statusOf(err error) Status {
	switch {
	case err == nil:
		return Authentic
	case errors.Is(err, ErrTampered):
		return Tampered
	case errors.Is(err, ErrRevoked):
		return Revoked
	case errors.Is(err, ErrInvalidSigner):
		return InvalidSigner
	case errors.Is(err, ErrUnknownCSCA):
		return UnknownCSCA
	case errors.Is(err, ErrUnsupported):
		return Unsupported
	}
	return Malformed
}

// authenticate fills in the result and returns the verified data groups. It checks the hashes before the
// chain, so that changed data is Tampered even under an unknown CSCA.
func (r *Result) authenticate(f Files, anchors Anchors) (map[string][]byte, error) {
	if err := f.checkSet(); err != nil {
		return nil, err
	}
	s, err := parseSOD(f.Data[SOD])
	if err != nil {
		return nil, err
	}
	r.Signer, r.SigningTime = s.signer, s.signingTime
	groups, err := r.checkHashes(s, f)
	if err != nil {
		return nil, err
	}
	if err := s.verify(); err != nil {
		return nil, fmt.Errorf("EF.SOD: %w", err)
	}
	mrz, err := parseMRZ(groups[DG1])
	if err != nil {
		return nil, err
	}
	if err := r.checkSigner(s, anchors, mrz[0][2:5]); err != nil {
		return nil, err
	}
	portrait, err := parsePortrait(groups[DG2])
	if err != nil {
		return nil, err
	}
	r.MRZ, r.Portrait, r.FullName = mrz, portrait, parseFullName(groups[DG11])
	return groups, nil
}

func (r *Result) checkHashes(s *signedData, f Files) (map[string][]byte, error) {
	object, err := parseSecurityObject(s.content)
	if err != nil {
		// A change that makes the content unreadable is still a change.
		if changed := s.verify(); errors.Is(changed, ErrTampered) {
			err = changed
		}
		return nil, fmt.Errorf("EF.SOD: %w", err)
	}
	r.ListsDG15 = object.lists(DG15)
	r.listsDG14 = object.lists(DG14)
	groups := map[string][]byte{}
	for i := range len(groupTags) {
		name := groupName(i + 1)
		switch b, sent := f.Data[name]; {
		case !sent:
		case !object.lists(name) && (name == DG1 || name == DG2):
			return nil, fmt.Errorf("%w: EF.SOD has no hash of %s", ErrTampered, name)
		case !object.lists(name):
			r.Unlisted = append(r.Unlisted, name)
		case !object.matches(name, b):
			return nil, fmt.Errorf("%w: %s does not have the hash that EF.SOD lists", ErrTampered, name)
		default:
			r.Verified, groups[name] = append(r.Verified, name), b
		}
	}
	return groups, nil
}

func (r *Result) checkSigner(s *signedData, anchors Anchors, issuer string) error {
	c, err := findChain(s.signer, slices.Concat(anchors.Distrusted, anchors.CSCAs), s.certificates)
	if err != nil {
		return err
	}
	for _, csca := range slices.Concat(c.issuers, c.above) { // Keys decide, because a link may give one another name or identifier.
		if slices.ContainsFunc(anchors.Distrusted, func(d *Certificate) bool { return d.key.equal(csca.key) }) {
			return fmt.Errorf("%w: the key of %q is distrusted", ErrUnknownCSCA, csca.Subject)
		}
	}
	r.CSCA = c.anchor
	if r.CRLChecked, err = c.checkRevocation(s.signer, anchors); err != nil {
		return err
	}
	if !s.signer.signsDocuments() {
		return fmt.Errorf("%w: %q is no document signer", ErrInvalidSigner, s.signer.Subject)
	}
	if !slices.Contains(countriesOf(issuer), c.anchor.Country) {
		return fmt.Errorf("%w: a CSCA of %s signed a document of %s", ErrInvalidSigner, c.anchor.Country, issuer)
	}
	if err := c.checkValidity(s.signer, s.signingTime); err != nil {
		return err
	}
	return s.signer.checkSupported()
}
