package decisions

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/barcode/aadhaar/testsigner"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Proofs counts whom a chip, a signed code and a registry approve, where no MRZ with agreeing print would.
func Proofs(ctx context.Context, r *figure.Report, o rig.Options) error {
	declared := []figure.Figure{figure.Goal("false_proofs_accepted", "%", 1, "<=", 0)}
	for _, by := range ruleset.OptionalProofs() {
		declared = append(declared, figure.Goal("honest_by_"+by, "%", 1, ">=", 90))
	}
	return evaluate(ctx, r, o, declared, (*evaluation).proofs)
}

// The ways in which a proof is presented. With otherFace, the printed portrait and the selfie agree, and only the proof differs.
const (
	honestHolder  = "honest"
	otherFace     = "another face"
	changedData   = "changed data"
	unknownSigner = "unknown signer"
)

// provers stands in for the issuers. The verifier trusts the first of each pair.
type provers struct {
	*evaluation
	chips [2]*testissuer.Issuer
	codes [2]*testsigner.Signer
}

func (e *evaluation) enableProofs() (*provers, error) {
	chips, err1 := e.trustChipIssuers()
	trusted, err2 := testsigner.New()
	unknown, err3 := testsigner.New()
	rules, err4 := ruleset.Default()
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return nil, err
	}
	trust := measurement.Trust{UIDAI: []*x509.Certificate{trusted.Certificate}}
	trust.CSCAs.CSCAs = append(trust.CSCAs.CSCAs, chips.trusted.CSCA)
	e.verifier = e.verifier.WithTrust(trust).WithPolicy(&ruleset.Policy{Rules: rules, Connectors: []string{registryName}, Proofs: ruleset.Proofs{
		{By: ruleset.ByChip, Type: document.Passport},
		{By: ruleset.ByChip, Type: document.IdentityCard},
		{By: ruleset.BySignedCode, Type: document.IdentityCard, Issuers: []string{"IND"}},
		{By: ruleset.ByRegistry, Type: document.IdentityCard, Issuers: []string{"IDN", "NGA"}, Connector: registryName},
	}})
	return &provers{e, [2]*testissuer.Issuer{chips.trusted, chips.unknown}, [2]*testsigner.Signer{trusted, unknown}}, nil
}

func (e *evaluation) proofs(ctx context.Context) error {
	e.table = figure.Table{Title: "Decisions by a proof", Head: []string{"proof", "n", "accepted", "asked again", "reviewed", "rejected", "finding"}}
	people, err := e.london()
	if err != nil {
		return err
	}
	p, err := e.enableProofs()
	if err != nil {
		return err
	}
	var dishonest results
	for _, by := range ruleset.OptionalProofs() {
		for _, way := range []string{honestHolder, otherFace, changedData, unknownSigner} {
			if by == ruleset.ByRegistry && way == unknownSigner || cmp.Or(e.Only, by) != by {
				continue
			}
			t := trial{name: by + "-" + strings.ReplaceAll(way, " ", "-"), cases: e.drawn(), wrong: stopped}
			if way != honestHolder {
				t.cases, t.wrong = max(1, t.cases/5), accepted
			}
			t.sample = e.samples(people, func(c *customer) (sample, error) { return p.present(ctx, by, way, c, people.at(c.number+1)) })
			rs, err := e.run(ctx, t)
			if err != nil {
				return err
			}
			e.addDecisions(by+": "+way, rs, rs.commonestReason())
			if way == honestHolder {
				e.share("honest_by_"+by, rs.count(accepted), len(rs))
			} else {
				dishonest = append(dishonest, rs...)
			}
		}
	}
	e.share("false_proofs_accepted", dishonest.count(accepted), len(dishonest))
	e.report.Skip("not-asked")
	e.report.Table(e.table)
	return nil
}

func (p *provers) present(ctx context.Context, by, way string, c *customer, other person) (s sample, err error) {
	portrait, signer := c.document.Portrait, 0
	switch way {
	case otherFace:
		if portrait, err = other.portrait(ctx); err != nil {
			return s, err
		}
	case unknownSigner:
		signer = 1
	}
	switch by {
	case ruleset.ByRegistry:
		return p.presentRegistered(ctx, c, portrait, way == changedData)
	case ruleset.BySignedCode:
		s, err = p.presentAadhaar(ctx, c, p.codes[signer], portrait, way == changedData)
	default:
		s, err = presentChip(c, p.chips[signer], portrait, way == changedData)
	}
	s.ask = func(*measurement.Measurements) []engine.Signal { return registryAnswers(false, false) }
	return s, err
}

// presentChip presents a document whose printed names cannot be read, with a chip that has answered the nonce.
func presentChip(c *customer, by *testissuer.Issuer, portrait *picture.Picture, changed bool) (sample, error) {
	c.document.Alter = func(f *mrz.Fields) { f.Surname, f.GivenNames = "", "" }
	s, err := c.submitWithChip(by, portrait, testissuer.Document{})
	if err != nil {
		return s, err
	}

	s.Nonce = []byte("8 bytes!")
	s.Chip.Response, err = by.Answer(*s.Chip, s.Nonce)
	if changed {
		changeByte(s.Chip, c.number)
	}
	return s, err
}

func (p *provers) findFace(ctx context.Context, portrait *picture.Picture) (*face.Face, error) {
	found, err := p.engine.Faces.Detect(ctx, portrait)
	if len(found) == 0 || err != nil {
		return nil, cmp.Or(err, errors.New("the portrait shows no face"))
	}
	return &found[0], nil
}

func (p *provers) presentAadhaar(ctx context.Context, c *customer, by *testsigner.Signer, portrait *picture.Picture, changed bool) (sample, error) {
	card, err1 := specimen.DrawCard(specimen.Aadhaar, c.document)
	found, err2 := p.findFace(ctx, portrait)
	if err := errors.Join(err1, err2); err != nil {
		return sample{}, err
	}
	shown := testsigner.Holder{Number: card.Fields.Number, Name: mrz.Transliterate(card.Fields.Surname), Sex: card.Fields.Sex}
	shown.Birth, err1 = time.Parse(time.DateOnly, card.Fields.Birth.ISO)
	shown.Portrait, err2 = rig.Thumbnail(ctx, portrait, found)
	if err := errors.Join(err1, err2); err != nil {
		return sample{}, err
	}
	signed := shown
	if changed {
		signed.Birth = signed.Birth.AddDate(1, 0, 0)
	}
	c.document.QR, err1 = by.Code(signed, shown)
	card, err2 = specimen.DrawCard(specimen.Aadhaar, c.document)
	if err := errors.Join(err1, err2); err != nil {
		return sample{}, err
	}
	return c.present(card.Image)
}

// presentRegistered presents a KTP or a NIN slip to a registry that wants every character right, and compares faces as Gatehouse does.
func (p *provers) presentRegistered(ctx context.Context, c *customer, portrait *picture.Picture, changed bool) (sample, error) {
	card, err1 := specimen.DrawCard([]specimen.Card{specimen.KTP, specimen.NINSlip}[c.number/2%2], c.document)
	found, err2 := p.findFace(ctx, portrait)
	if err := errors.Join(err1, err2); err != nil {
		return sample{}, err
	}
	registered, err := p.engine.Faces.Embed(ctx, portrait, found)
	if err != nil {
		return sample{}, err
	}
	if changed {
		card.Fields.Surname += "A"
	}
	record := func(f *mrz.Fields) string {
		return f.Number + f.Birth.ISO + mrz.Transliterate(strings.Map(printed.BaseOf, strings.ToUpper(f.GivenNames+" "+f.Surname)))
	}
	s, err := c.present(card.Image)
	s.ask = func(m *measurement.Measurements) []engine.Signal {
		read := m.Document().UsableIdentity()
		faces, _ := p.engine.Faces.Compare(registered, m.Template()) // A selfie without a face is no match.
		return registryAnswers(read != nil && record(read) == record(&card.Fields), faces.Match)
	}
	return s, err
}

const registryName = "registry"

func registryAnswers(sameData, sameFace bool) []engine.Signal {
	status := map[bool]engine.Status{true: engine.Passed, false: engine.Failed}
	return []engine.Signal{
		{Name: ruleset.ConnectorPrefix + registryName, Status: engine.Passed},
		{Name: ruleset.RegistryData, Model: registryName, Status: status[sameData]},
		{Name: ruleset.RegistryFace, Model: registryName, Status: status[sameFace]},
	}
}
