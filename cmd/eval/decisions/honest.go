package decisions

import "context"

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
