package decisions

import (
	"context"
	"fmt"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine/specimen/forgery"
)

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
