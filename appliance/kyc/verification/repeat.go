package verification

import (
	"context"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// repetition is what the other pack needs to repeat a committed verification. It holds no picture.
type repetition struct {
	models.Session
	row      *command.Session
	measured measurement.Repetition
	answers  []engine.Signal // the connectors are not asked again
	verdict  models.Verdict
	template face.Template
	searched uint64 // the newest enrolment that was compared
	// The versions of the tenant's rules and settings.
	rules, settings uint64
}

// enqueueRepeat hands a committed verification to the pack that did not decide it.
func (p *Pipeline) enqueueRepeat(v *verification, s models.Session) {
	if v.isPartial() {
		return
	}
	r := &repetition{Session: s, row: v.session, measured: v.measured.Repetition(), verdict: v.verdict(), template: v.result.Template,
		answers: v.answers, rules: v.policy.RulesVersion, settings: v.policy.SettingsVersion}
	if v.found != nil {
		r.searched = v.found.Searched
	}
	p.rollout.Enqueue(models.Repeat{Session: s, Run: func(ctx context.Context) (*models.Comparison, error) {
		c, err := p.repeat(ctx, r)
		if err != nil && p.isTransient(err) {
			err = fmt.Errorf("%w: %w", models.ErrSkipped, err)
		}
		return c, err
	}})
}

// repeat verifies a session again with the other pack, and commits nothing.
func (p *Pipeline) repeat(ctx context.Context, r *repetition) (*models.Comparison, error) {
	set, err := p.models.Current()
	if err != nil || set.Other == nil || state.PackPair(set.Row) != state.PackPair(r.Models) || set.Row.Stage == state.StagePromoted {
		return nil, models.ErrSkipped
	}
	canary, v := r.Models.Stage == state.StageCanary, &verification{session: r.row, pack: set.Other, other: set.Active, answers: r.answers}
	if canary {
		v.pack, v.other = v.other, v.pack
	}
	if err := p.measureAgain(ctx, v, r); err != nil {
		return nil, err
	}
	if err := p.searchAgain(ctx, v, r); err != nil {
		return nil, err
	}
	if err := p.applyPolicy(ctx, v); err != nil {
		return nil, err
	}
	if v.policy.RulesVersion != r.rules || v.policy.SettingsVersion != r.settings {
		return nil, models.ErrSkipped
	}
	first, second := r.verdict, v.verdict()
	if u := p.findStranger(r.row); u != nil {
		first.Stranger, second.Stranger = p.compareWithStranger(u, v.other, r.template), p.compareWithStranger(u, v.pack, v.result.Template)
	}
	if canary {
		first, second = second, first
	}
	return &models.Comparison{Active: first, Next: second}, nil
}

// measureAgain reads the evidence again, which fails if the person was erased meanwhile.
func (p *Pipeline) measureAgain(ctx context.Context, v *verification, r *repetition) error {
	size := evidenceSize(r.row)
	if !p.store.Memory.TryAcquire(size) {
		return models.ErrSkipped
	}
	defer p.store.Memory.Release(size)
	evidence, err := p.loadEvidence(ctx, r.row, r.row.Evidence)
	if err != nil {
		return fmt.Errorf("%w: %w", models.ErrSkipped, err)
	}
	v.measured, err = p.verifier.WithEngine(v.pack.Engine).WithTrust(p.trust.Trust(ctx, r.row.Tenant)).Repeat(ctx, *evidence, r.measured)
	return err
}

// searchAgain searches the galleries, and leaves out the faces that have arrived since the first search.
func (p *Pipeline) searchAgain(ctx context.Context, v *verification, r *repetition) (err error) {
	template := v.measured.Template()
	if len(template.Vector) == 0 {
		return nil
	}
	v.probe = faces.Probe{Template: template, Calibration: &v.pack.Calibration().Match, Second: func() face.Template { return r.template }}
	if v.probe.WantsShortlist, err = p.looksFurther(r.row); err != nil {
		return err
	}
	p.addDocumentToProbe(v)
	if v.found, err = p.galleries.Identify(ctx, r.Tenant, r.row.Subject, v.probe); err != nil {
		return err
	}
	if err := p.updateSearch(ctx, v); err != nil {
		return err
	}
	return p.store.State.View(func(s *state.View) error {
		for _, l := range []*measurement.ListResult{&v.found.Subjects, &v.found.Blocklist} {
			isLater := func(c measurement.Candidate) bool {
				t, err := s.Template(r.Tenant, c.ID)
				return err != nil || (t.Enrolled > r.searched && len(r.template.Vector) > 0)
			}
			l.Candidates = slices.DeleteFunc(l.Candidates, isLater)
			l.Further = slices.DeleteFunc(l.Further, isLater)
		}
		if l := v.found.Applicants; l != nil {
			l.Candidates = slices.DeleteFunc(l.Candidates, func(c measurement.Candidate) bool {
				row, err := s.Session(r.Tenant, c.ID)
				return err != nil || row.SubmittedNs > r.row.SubmittedNs
			})
		}
		return nil
	})
}

// verdict summarises a decided verification.
func (v *verification) verdict() models.Verdict {
	r, status := v.result, map[string]engine.Status{}
	for _, s := range r.Signals {
		status[s.Name] = s.Status
	}
	check := func(lower, upper string) models.Check {
		switch {
		case status[upper] == engine.Passed:
			return models.Passed
		case status[lower] == engine.Failed:
			return models.Refuted
		case status[lower] == engine.Passed, status[upper] == engine.Failed:
			return models.Doubtful
		}
		return models.Unmeasured
	}
	out := models.Verdict{Outcome: records.Outcome(r.Decision), Took: r.FaceTime(),
		Match: check(ruleset.PossibleFace, ruleset.Match), Liveness: check(ruleset.NoAttack, ruleset.Liveness),
		Duplicate: status[ruleset.Unique] == engine.Failed || status[ruleset.NotListed] == engine.Failed}
	if len(neededRetakes(v.session, r)) > 0 {
		out.Outcome = "retake"
	}
	if c := r.Face.Comparison; c != nil {
		out.FMR = c.FMR
	}
	return out
}

// stranger is the stored face of another customer.
type stranger struct {
	tenant, subject string
	row             *command.Template
}

// strangerSessions is the number of earlier sessions among which a stranger is looked for. Many may be unfinished.
const strangerSessions = 200

// findStranger returns the face of the tenant's latest earlier session that is another subject's, or nil.
func (p *Pipeline) findStranger(row *command.Session) (found *stranger) {
	// Without a stranger the comparison is only left out, so errors do not matter.
	_ = p.store.State.View(func(v *state.View) error {
		earlier, err := v.SessionsInRange(row.Tenant, state.SessionRange{To: row.Id, Newest: true}, strangerSessions)
		for _, s := range earlier {
			if t, err := v.Template(row.Tenant, s.Id); err == nil && s.Subject != row.Subject {
				found = &stranger{row.Tenant, s.Subject, t}
				break
			}
		}
		return err
	})
	return found
}

// compareWithStranger compares a selfie's template with the stranger's by the same pack.
func (p *Pipeline) compareWithStranger(who *stranger, with *packs.Pack, selfie face.Template) models.Check {
	u, err := p.store.SubjectKey(who.tenant, who.subject)
	if err != nil {
		return models.Unmeasured
	}
	other, err := faces.OpenTemplate(u, who.row, with.Model(), with.Faces.Dimension())
	if err != nil {
		return models.Unmeasured
	}
	defer clear(other.Vector)
	switch c, err := with.Faces.Compare(selfie, other); {
	case err != nil:
		return models.Unmeasured
	case c.Match:
		return models.Passed
	case c.Review:
		return models.Doubtful
	}
	return models.Refuted
}
