package chip

import (
	"errors"
	"fmt"
	"slices"
)

// judgeProofs sets Clone for authentic files. One right proof is enough, because an upload can bring only active
// authentication, whatever else the chip can do. A wrong one outweighs it.
func (r *Result) judgeProofs(f Files, groups map[string][]byte, anchors Anchors, nonce []byte) {
	infos, unread := r.readAnnouncements(groups[DG14])
	var active, witnessed error
	if r.ListsDG15 {
		active = checkResponse(groups, nonce, f.Response)
	}
	if f.Proof != "" {
		witnessed = r.checkWitnessed(f, anchors, unread)
	}
	switch {
	case errors.Is(active, ErrTampered), errors.Is(witnessed, ErrTampered):
		r.Clone = CloneSuspected
	case f.Proof != "" && witnessed == nil:
		r.Clone = CloneExcluded
		r.Proof = f.Proof
	case r.ListsDG15 && active == nil:
		r.Clone = CloneExcluded
		r.Proof = ActiveAuthentication
	case len(r.Announced) == 0 && unread == nil && f.Proof == "":
		r.Clone = CloneNotSupported
	default:
		r.Clone = CloneNotChecked
	}
	if r.Clone == CloneSuspected || r.Clone == CloneNotChecked {
		if r.CloneErr = errors.Join(active, witnessed); r.CloneErr == nil {
			r.CloneErr = explainMissingProof(infos, unread)
		}
	}
}

// readAnnouncements sets Announced. The error says why DG14, which EF.SOD lists, may announce more.
func (r *Result) readAnnouncements(dg14 []byte) (SecurityInfos, error) {
	if r.ListsDG15 {
		r.Announced = append(r.Announced, ActiveAuthentication)
	}
	if !r.listsDG14 {
		return SecurityInfos{}, nil
	}
	if dg14 == nil {
		return SecurityInfos{}, errors.New("EF.SOD lists DG14, which may announce a proof, but it was not sent")
	}
	infos, err := ParseSecurityInfos(dg14)
	if err != nil {
		return infos, fmt.Errorf("DG14: %w", err)
	}
	if len(infos.Keys) > 0 {
		r.Announced = append(r.Announced, ChipAuthentication)
	}
	if infos.offersCAM() {
		r.Announced = append(r.Announced, PACECAM)
	}
	return infos, nil
}

func explainMissingProof(infos SecurityInfos, unread error) error {
	switch {
	case unread != nil:
		return unread
	case !infos.offersCAM() && !slices.ContainsFunc(infos.Keys, func(k ChipKey) bool { return k.Protocol == OIDKeyECDH }):
		return unsupported("chip authentication with classic Diffie-Hellman")
	}
	return errors.New("DG14 announces a proof that the chip gives only to the node, and none came")
}

// checkWitnessed checks that the key of the proof that the terminal saw is the issuer's.
func (r *Result) checkWitnessed(f Files, anchors Anchors, unread error) error {
	switch {
	case f.Proof == ProofFailed:
		return fmt.Errorf("%w: the chip does not hold the key that its files name", ErrTampered)
	case unread != nil:
		return unread
	case f.Proof == ChipAuthentication && slices.Contains(r.Announced, ChipAuthentication):
		return nil
	// EF.CardSecurity does not name its document, so it cannot stand in for another proof that the document announces.
	case f.Proof == PACECAM && (len(r.Announced) == 0 || slices.Contains(r.Announced, PACECAM)):
		if err := checkCardSecurity(f.CardSecurity, anchors, r.MRZ[0][2:5]); err != nil {
			return fmt.Errorf("EF.CardSecurity: %w", err)
		}
		if len(r.Announced) == 0 {
			r.Announced = []Proof{PACECAM}
		}
		return nil
	}
	return errors.New("the signed files do not announce the proof that the chip gave")
}

// checkCardSecurity holds EF.CardSecurity to the same rules as EF.SOD.
func checkCardSecurity(file []byte, anchors Anchors, issuer string) error {
	s, err := parseCardSecurity(file)
	if err != nil {
		return err
	}
	if err := s.verify(); err != nil {
		return err
	}
	return new(Result).checkSigner(s, anchors, issuer)
}
