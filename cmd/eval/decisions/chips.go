package decisions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// chipsPerKind covers every combination of format, camera and ghost portrait twice.
const chipsPerKind = 24

// Chips counts how many genuine chips get the assurance "chip", and how many that must not.
func Chips(ctx context.Context, r *figure.Report, o rig.Options) error {
	o.Rows = cmp.Or(o.Rows, chipsPerKind)
	declared := []figure.Figure{figure.Info("genuine_chips_assured", "%", 1), figure.Goal("bad_chips_assured", "%", 1, "<=", 0)}
	return evaluate(ctx, r, o, declared, (*evaluation).chips)
}

// chipIssuers holds three issuers of one country. The trust store has the CSCAs of the first two.
type chipIssuers struct{ trusted, revoked, unknown *testissuer.Issuer }

// trustChipIssuers makes the issuers, and gives their anchors to the verifier.
func (e *evaluation) trustChipIssuers() (is chipIssuers, err error) {
	for seed, to := range map[string]**testissuer.Issuer{"trusted": &is.trusted, "revoked": &is.revoked, "unknown": &is.unknown} {
		if *to, err = testissuer.New(testissuer.Options{Seed: seed}); err != nil {
			return is, err
		}
	}
	der, err := is.revoked.CRL(e.today.AddDate(0, 0, -1), e.today.AddDate(0, 0, 90), is.revoked.Signer)
	if err != nil {
		return is, err
	}
	crl, err := chip.ParseCRL(der)
	anchors := chip.Anchors{CSCAs: []*chip.Certificate{is.trusted.CSCA, is.revoked.CSCA}, CRLs: []*chip.CRL{crl}}
	e.verifier = e.verifier.WithTrust(measurement.Trust{CSCAs: anchors})
	return is, err
}

// chips verifies genuine documents with their own chips, and with chips that must prove nothing.
func (e *evaluation) chips(ctx context.Context) error {
	e.table = figure.Table{
		Title: "Decisions with a chip",
		Head:  []string{"chip", "n", "accepted", "asked again", "reviewed", "rejected", "finding"},
		Note: `Whole verifications by the default rules, with the specimen check waived. Documents are drawn (TD3, TD1 and TD2; half of them
photographed by a simulated camera) for people of the Face Research Lab London Set, whose neutral picture is printed and in DG2, and whose
smiling one is the selfie. The chips come from the project's own test issuer, are simulated, and are read as a node reads them. They
have active authentication, chip authentication or PACE-CAM, in turn. The changed byte is a random one of each file in turn.`,
	}
	people, err := e.london()
	if err != nil {
		return err
	}
	is, err := e.trustChipIssuers()
	if err != nil {
		return err
	}
	var bad, proven int
	for _, k := range []struct {
		name, label              string
		issuer                   *testissuer.Issuer
		genuine, changed, others bool
		cloned, uploaded         bool
	}{
		{name: "chip", label: "genuine", issuer: is.trusted, genuine: true},
		{name: "chip-clone", label: "a clone with another key", issuer: is.trusted, cloned: true},
		{name: "chip-files", label: "uploaded files without the proof", issuer: is.trusted, uploaded: true},
		{name: "chip-changed", label: "one changed byte", issuer: is.trusted, changed: true},
		{name: "chip-unknown", label: "unknown signer", issuer: is.unknown},
		{name: "chip-revoked", label: "revoked signer", issuer: is.revoked},
		{name: "chip-other", label: "another person's DG2", issuer: is.trusted, others: true},
	} {
		submit := func(c *customer) (s sample, err error) {
			portrait := c.document.Portrait
			if k.others {
				if portrait, err = people.at(c.number + 1).portrait(ctx); err != nil {
					return s, err
				}
			}
			s, err = c.submitWithChip(k.issuer, portrait, chipProtocols(c.number))
			if err == nil && !k.uploaded {
				err = readChip(ctx, &s, simulated.Options{Issuer: k.issuer, Clone: k.cloned})
			}
			if err == nil && k.changed {
				s.about += ": " + changeByte(s.Chip, c.number)
			}
			return s, err
		}
		rs, err := e.run(ctx, trial{k.name, e.drawn(), e.samples(people, submit), func(r *measurement.Result) bool { return provenByChip(r) != k.genuine }})
		if err != nil {
			return err
		}
		e.addDecisions(k.label, rs, fmt.Sprintf("chip assurance: %d", rs.count(provenByChip)))
		if k.genuine {
			e.share("genuine_chips_assured", rs.count(provenByChip), len(rs))
		} else {
			bad, proven = bad+len(rs), proven+rs.count(provenByChip)
		}
	}
	e.share("bad_chips_assured", proven, bad)
	e.report.Table(e.table)
	return nil
}

func provenByChip(r *measurement.Result) bool { return r.Assurance.Document == measurement.ChipCheck }

// submitWithChip submits the genuine document with a chip that has its MRZ and a portrait.
func (c *customer) submitWithChip(issuer *testissuer.Issuer, portrait *picture.Picture, d testissuer.Document) (sample, error) {
	drawn, err := specimen.Draw(c.document)
	if err != nil {
		return sample{}, err
	}
	s, err := c.present(drawn.Image)
	if err != nil {
		return s, err
	}
	const longSide = 531 // 45 mm at 300 dpi
	jpeg, err := encode(portrait.FitWithin(longSide))
	if err != nil {
		return s, err
	}
	d.MRZ = drawn.Lines
	d.Portrait = jpeg
	files, err := issuer.Issue(d)
	s.Chip = &files
	return s, err
}

// chipProtocols gives each proof against copies to every third chip.
func chipProtocols(number uint64) testissuer.Document {
	all := []testissuer.Document{{PACE: true}, {PACE: true, Passive: true, ChipAuthentication: true}, {PACE: true, Passive: true, CAM: true}}
	return all[number%uint64(len(all))]
}

// readChip replaces a sample's files by what a terminal reads from a chip that holds them.
func readChip(ctx context.Context, s *sample, o simulated.Options) error {
	o.CAN = "123456"
	card, err := simulated.New(*s.Chip, o)
	if err != nil {
		return err
	}
	s.Nonce = []byte("8 bytes!")
	*s.Chip, err = terminal.Read(ctx, card, terminal.Options{Access: terminal.Access{CAN: o.CAN}, Nonce: s.Nonce})
	return err
}

// changeByte changes a random byte of each of the chip's files in turn, and says which.
func changeByte(f *chip.Files, number uint64) string {
	names := slices.Sorted(maps.Keys(f.Data))
	name, random := names[number%uint64(len(names))], rand.New(rand.NewPCG(number, 0))
	at := random.IntN(len(f.Data[name]))
	f.Data[name][at] ^= byte(1 + random.IntN(255))
	return fmt.Sprintf("byte %d of %s", at, name)
}
