package pilot

import (
	"cmp"
	"context"
	"errors"

	"gatehouse/appliance/kyc/measurement"
)

// ErrNotJudged means that a row lacks a picture, or has one that cannot be used.
var ErrNotJudged = errors.New("the row cannot be judged")

// Len returns the number of rows.
func (in *Input) Len() int { return len(in.rows) }

// Line returns the number by which the file, or RowsFile, knows row i.
func (in *Input) Line(i int) int { return in.rows[i].line }

// Replay judges row i as Run does, and returns its outcome and result. It keeps nothing, so it may be called for the same row again, and
// concurrently. It needs neither Out nor Progress. Error: ErrNotJudged.
func (c Config) Replay(ctx context.Context, i int) (outcome string, _ *measurement.Result, _ error) {
	p, r := &pilot{Config: c}, c.Input.rows[i]
	in := p.loadEvidence(&r)
	if r.skipped != "" {
		return "", nil, ErrNotJudged
	}
	_, result, err := p.decide(ctx, r.kind(), in, cmp.Or(r.past.Onboarded, c.Now().UTC()))
	if errors.As(err, new(*measurement.PagesError)) || errors.As(err, new(*measurement.InputError)) {
		return "", nil, ErrNotJudged
	}
	if err != nil {
		return "", nil, err
	}
	return outcomeOf(result), result, nil
}
