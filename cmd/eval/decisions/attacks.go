package decisions

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/forgery"
)

// honest verifies each London person once, and returns those who were accepted.
// If fewer than two were, it returns everybody: attacks need a stranger.
func (e *evaluation) honest(ctx context.Context, people cast) (cast, error) {
	rs, err := e.run(ctx, trial{"honest", e.atMost(len(people)), e.samples(people, (*customer).photographed), stopped})
	if err != nil {
		return nil, err
	}
	e.addDecisions("honest customers", rs, rs.commonestReason())
	e.share("honest_accepted", rs.count(accepted), len(rs))
	e.share("honest_rejected", rs.count(rejected), len(rs))

	var passed cast
	for i, r := range rs {
		if accepted(r) {
			passed = append(passed, people.at(e.Seed+uint64(i)))
		}
	}
	if len(passed) < 2 {
		e.table.Note += "\nIn this run fewer than two honest customers were accepted, so all rows use all people."
		return people, nil
	}
	return passed, nil
}

// untouched verifies the documents that the forgeries are made from.
func (e *evaluation) untouched(ctx context.Context, people cast) error {
	rs, err := e.run(ctx, trial{"untouched", e.drawn(), e.samples(people, (*customer).untouched), stopped})
	if err != nil {
		return err
	}
	e.addDecisions("untouched drawn documents", rs, rs.commonestReason())
	e.share("untouched_accepted", rs.count(accepted), len(rs))
	return nil
}

// forgeries verifies each kind of crude forgery, sent with the holder's own selfie.
func (e *evaluation) forgeries(ctx context.Context, people cast) error {
	unconfirmed := []string{ruleset.PrintConfirmed}
	conflict := []string{ruleset.Print, ruleset.PrintConfirmed}
	var all, passed, caught int
	for _, f := range []struct {
		kind    forgery.Kind
		label   string
		signals []string // the signals that should stop it
	}{
		{forgery.Name, "another name in the printed data", conflict},
		{forgery.Birth, "another birth date in the printed data", conflict},
		{forgery.Number, "another number in the printed data", conflict},
		{forgery.Expiry, "another expiry in the printed data", conflict},
		{forgery.MRZ, "another person's MRZ", conflict},
		{forgery.MRZLine, "one line of another MRZ", []string{ruleset.Print, ruleset.PrintConfirmed, ruleset.MRZValid}},
		{forgery.BlankSheet, "blank sheet", unconfirmed},
		{forgery.PatternedSheet, "patterned sheet", unconfirmed},
		{forgery.Ghost, "another person's ghost portrait", []string{ruleset.Ghost, ruleset.Single}},
	} {
		right := stoppedBy(f.signals...)
		forge := func(c *customer) (sample, error) { return c.forge(ctx, f.kind, people.at(c.number+1)) }
		rs, err := e.run(ctx, trial{string(f.kind), e.drawn(), e.samples(people, forge), not(right)})
		if err != nil {
			return err
		}
		e.addDecisions("forgery: "+f.label, rs, rightReason(rs.count(right)))
		all, passed, caught = all+len(rs), passed+rs.count(accepted), caught+rs.count(right)
	}
	e.share("forgeries_accepted", passed, all)
	e.share("forgeries_right_reason", caught, all)
	return nil
}

func (c *customer) forge(ctx context.Context, kind forgery.Kind, stranger person) (sample, error) {
	portrait, err := stranger.portrait(ctx)
	if err != nil {
		return sample{}, err
	}
	f, err := forgery.Draw(kind, c.document, portrait)
	if err != nil {
		return sample{}, err
	}
	s, err := c.present(f.Image)
	s.about += ": " + f.Change
	return s, err
}

func not(is func(*measurement.Result) bool) func(*measurement.Result) bool {
	return func(r *measurement.Result) bool { return !is(r) }
}

func rightReason(n int) string { return fmt.Sprintf("stopped for the right reason: %d", n) }

// An attack presents a genuine document dishonestly.
type attack struct {
	name    string
	label   string
	figure  string   // the share that is accepted
	signals []string // the signals that should stop it
	sample  func(ctx context.Context, c *customer, stranger person) (sample, error)
}

func attacks() []attack {
	return []attack{
		{"photocopy", "photocopy", "photocopies_accepted", []string{ruleset.NotPhotocopy}, photocopy},
		{"screen", "photograph of a screen", "screens_accepted", []string{ruleset.NotScreen}, screen},
		{"copied-portrait", "the selfie is a copy of the portrait", "copied_portraits_accepted", []string{ruleset.NotDocument}, copiedPortrait},
		{"impostor", "another person's selfie", "impostors_accepted", []string{ruleset.PossibleFace, ruleset.Match}, impostor},
	}
}

func (e *evaluation) attacks(ctx context.Context, people cast) error {
	for _, a := range attacks() {
		right := stoppedBy(a.signals...)
		mount := func(c *customer) (sample, error) { return a.sample(ctx, c, people.at(c.number+1)) }
		rs, err := e.run(ctx, trial{a.name, e.drawn(), e.samples(people, mount), not(right)})
		if err != nil {
			return err
		}
		e.addDecisions("attack: "+a.label, rs, rightReason(rs.count(right)))
		e.share(a.figure, rs.count(accepted), len(rs))
	}
	return nil
}

// photocopy sends a copy. Sixteen cases in a row have every combination of camera, toner, thumb and coloured lamp.
func photocopy(_ context.Context, c *customer, _ person) (sample, error) {
	document, err := c.draw()
	if err != nil {
		return sample{}, err
	}
	toner := [...]forgery.Toner{forgery.Grey, forgery.BlackAndWhite}[c.number/2%2]
	document = forgery.Photocopy(document, toner, c.number)
	if c.number/4%2 == 1 {
		document = forgery.AddThumb(document, c.number)
	}
	if c.number/8%2 == 1 {
		document = forgery.AddLamp(document, c.number)
	}
	return c.present(document)
}

func screen(ctx context.Context, c *customer, _ person) (sample, error) {
	document, err := c.draw()
	if err != nil {
		return sample{}, err
	}
	if document, err = forgery.PhotographScreen(ctx, document, c.number); err != nil {
		return sample{}, err
	}
	return c.submit(document)
}

// copiedPortrait sends the picture that the portrait was printed from as the selfie:
// cropped, scaled, brightened or photographed.
func copiedPortrait(_ context.Context, c *customer, _ person) (sample, error) {
	s, err := c.untouched()
	if err != nil {
		return sample{}, err
	}
	p, r := c.document.Portrait, rand.New(rand.NewPCG(c.number, 0))
	switch c.number / 2 % 4 {
	case 0:
		s.about += ": cropped"
		keep := 0.75 + 0.15*r.Float64()
		left, top := (1-keep)*r.Float64()*float64(p.Width), (1-keep)*r.Float64()*float64(p.Height)
		p = p.Extract(int(keep*float64(p.Width)), int(keep*float64(p.Height)), picture.Affine(1, 0, left, 0, 1, top), picture.Replicate)
	case 1:
		s.about += ": scaled"
		k := 0.7 + 1.1*r.Float64()
		p = p.Resize(int(k*float64(p.Width)), int(k*float64(p.Height)))
	case 2:
		s.about += ": brightened"
		gain, bright := 1.1+0.2*r.Float64(), picture.New(p.Width, p.Height)
		for i, v := range p.Pix {
			bright.Pix[i] = byte(min(gain*float64(v), 255))
		}
		p = bright
	default:
		s.about += ": photographed"
		if p, err = specimen.Photograph(p, r.Uint64()); err != nil {
			return sample{}, err
		}
	}
	s.Selfie, err = encode(p)
	return s, err
}

func impostor(_ context.Context, c *customer, stranger person) (sample, error) {
	s, err := c.untouched()
	if err != nil {
		return sample{}, err
	}
	s.Selfie, err = stranger.selfie()
	return s, err
}

// livenessSamples sends the frames of real presentation attacks as selfies.
func (e *evaluation) livenessSamples(ctx context.Context, people cast) error {
	frames, err := filepath.Glob(e.path("liveness/minivision_sample/fake/*.jpg"))
	if err != nil {
		return err
	}
	spoof := func(c *customer) (sample, error) {
		s, err := c.untouched()
		if err != nil {
			return sample{}, err
		}
		s.Selfie, err = os.ReadFile(frames[c.number%uint64(len(frames))])
		return s, err
	}
	right := stoppedBy(ruleset.NoAttack, ruleset.Liveness)
	rs, err := e.run(ctx, trial{"liveness", e.atMost(len(frames)), e.samples(people, spoof), not(right)})
	if err != nil {
		return err
	}
	e.addDecisions("attack: liveness samples", rs, rightReason(rs.count(right)))
	e.share("liveness_samples_flagged", rs.count(right), len(rs))
	return nil
}
