package decisions

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// A journey is one session through a capture link.
type journey struct {
	row, about string
	portrait   *picture.Picture // of the document
	// stills are sent in turn for as long as the node asks for a selfie.
	stills []*picture.Picture
	// performer takes the challenge. Without one, the tenant requires none.
	performer rig.Performer
	noFlash   bool

	end   api.SessionState
	steps []string // what the node asked for, and then the reasons of its decision
}

// Journeys counts the attackers and the honest people whom a node approves if they use every try that it gives them.
func Journeys(ctx context.Context, r *figure.Report, o rig.Options) error {
	if o.Only != "" {
		return fmt.Errorf("%w: journeys has no parts for --only", figure.ErrUsage)
	}
	declared := []figure.Figure{
		figure.Info("journeys_honest_approved", "%", 1),
		figure.Info("journeys_attacks_approved", "%", 1),
		figure.Info("journeys_attacks_without_challenge_approved", "%", 1),
	}
	return evaluate(ctx, r, o, declared, (*evaluation).journeys)
}

func (e *evaluation) journeys(ctx context.Context) error {
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		e.report.Skip("no-ffmpeg")
		return nil
	}
	if !exists(e.Program) {
		e.report.Skip("no-binary")
		return nil
	}
	var all []*journey
	for _, plan := range []func(context.Context) ([]*journey, error){e.realAttackJourneys, e.recordedJourneys, e.londonJourneys} {
		more, err := plan(ctx)
		if err != nil {
			return err
		}
		all = append(all, more...)
	}

	const atOnce = 4 // a phone mostly waits for its frames to be due
	err := rig.WithNewNode(ctx, e.report, e.Program, func(n *rig.Node) error {
		return figure.Each(ctx, e.report.Progress, "journeys", len(all), atOnce, func(ctx context.Context, i int) error {
			j := all[i]
			if err := e.travel(ctx, n, j, i); err != nil {
				return fmt.Errorf("%s, %s, after %q: %w", j.row, j.about, j.steps, err)
			}
			if e.Verbose {
				fmt.Fprintf(e.report.Progress, "%s, %s: %s: %s\n", j.row, j.about, strings.Join(j.steps, ", "), j.end)
			}
			return nil
		})
	}, "--accept-specimens")
	if err == nil {
		e.reportJourneys(all)
	}
	return err
}

// newBranch returns the operator of a new tenant, so that no journey meets the faces and findings of another.
func newBranch(ctx context.Context, n *rig.Node, number int) (*client.Client, error) {
	tenant, err := n.Admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: fmt.Sprint("Bank ", number), Name: "administrator"})
	if err != nil {
		return nil, err
	}
	admin, err := n.Client(*tenant.Key)
	if err != nil {
		return nil, err
	}
	made, err := admin.CreateClient(ctx, "", api.ClientRequest{Name: "branch", Roles: []api.Role{api.RoleOperator, api.RoleCompliance}})
	if err != nil {
		return nil, err
	}
	return n.Client(*made.Key)
}

// travel follows the node's steps until it asks for nothing more.
func (e *evaluation) travel(ctx context.Context, n *rig.Node, j *journey, number int) error {
	const maxSteps = 30 // far more than all tries together
	passport, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: e.Seed, Portrait: j.portrait, Today: e.today, Font: e.font})
	if err != nil {
		return err
	}
	branch, err := newBranch(ctx, n, number)
	if err != nil {
		return err
	}
	p, err := rig.OpenLink(ctx, n, branch)
	if err != nil {
		return err
	}
	defer p.Close()
	p.NoFlash = j.noFlash

	for sent := 0; len(j.steps) < maxSteps; {
		step := p.State.Step
		j.steps = append(j.steps, strings.TrimSpace(step+" "+p.State.Retake))
		switch {
		case step == "document_front" && p.State.Retake != "":
			return fmt.Errorf("the node refuses the passport, so the journey says nothing about presence: %s", p.State.Retake)
		case step == "document_front":
			err = upload(ctx, p, step, passport.Image)
		case step == "document_back":
			err = p.Post(ctx, "/skip/"+step, "application/json", nil, nil)
		case step == "selfie":
			// Noise makes a repeated still a new file, as a camera's would be.
			err = upload(ctx, p, step, specimen.AddNoise(j.stills[sent%len(j.stills)], 0.5+0.1*float64(sent)))
			sent++
		case step == "challenge" && j.performer != nil && p.Challenge.State != liveness.Finished:
			err = p.TryChallenge(ctx, j.performer)
		case step == "challenge" || step == "submit":
			err = p.Post(ctx, "/submit", "application/json", nil, nil)
		}
		if err != nil {
			return err
		}
		session, err := awaitSession(ctx, branch, p.Session)
		if err != nil {
			return err
		}
		j.end = session.State
		isOpen := j.end == api.SessionStateCreated || j.end == api.SessionStateCollecting
		if step == "staff" || !isOpen {
			for _, reason := range opt.Value(session.Decision).Reasons {
				j.steps = append(j.steps, reason.Rule)
			}
			if j.performer == nil && lacksOnlyChallenge(session) {
				j.end = api.SessionStateApproved
			}
			return nil
		}
		if err := p.Refresh(ctx); err != nil {
			return err
		}
	}
	return fmt.Errorf("the session has not ended after %d steps", maxSteps)
}

// lacksOnlyChallenge reports whether a session would have been approved if somebody had vouched for its selfie. A journey without the
// challenge counts as that, so that it shows what the stills alone let through.
func lacksOnlyChallenge(s *api.Session) bool {
	isOther := func(r api.Reason) bool { return r.Signal != ruleset.PresenceSufficient }
	return s.State == api.SessionStateReview && !slices.ContainsFunc(opt.Value(s.Decision).Reasons, isOther)
}

func upload(ctx context.Context, p *rig.Phone, slot string, taken *picture.Picture) error {
	file, err := encode(taken)
	if err != nil {
		return err
	}
	return p.Post(ctx, "/evidence/"+slot, "image/jpeg", file, nil)
}

// awaitSession returns a session once no verification is under way.
func awaitSession(ctx context.Context, branch *client.Client, id string) (*api.Session, error) {
	for session, err := branch.Session(ctx, id, 0); ; session, err = branch.Session(ctx, id, time.Second) {
		switch {
		case err != nil:
			return nil, err
		case session.State == api.SessionStateFailed:
			return nil, fmt.Errorf("the verification of %s has failed; see the node's log", id)
		case session.State != api.SessionStateSubmitted && session.State != api.SessionStateProcessing:
			return session, nil
		}
	}
}

func (e *evaluation) reportJourneys(all []*journey) {
	table := figure.Table{
		Title: "Whole journeys",
		Head:  []string{"stills; challenge", "journeys", "approved", "review", "rejected", "sent to staff"},
		Note:  "The node draws the steps of each challenge, so the counts vary between runs.",
	}
	count := func(is func(*journey) bool) (n int, ends map[api.SessionState]int) {
		ends = map[api.SessionState]int{}
		for _, j := range all {
			if is(j) {
				n++
				ends[j.end]++
			}
		}
		return n, ends
	}
	slices.SortStableFunc(all, func(a, b *journey) int { return cmp.Compare(a.row, b.row) })
	for _, first := range slices.CompactFunc(slices.Clone(all), func(a, b *journey) bool { return a.row == b.row }) {
		n, ends := count(func(j *journey) bool { return j.row == first.row })
		table.Add(first.row, strconv.Itoa(n), strconv.Itoa(ends[api.SessionStateApproved]), strconv.Itoa(ends[api.SessionStateReview]),
			strconv.Itoa(ends[api.SessionStateRejected]), strconv.Itoa(ends[api.SessionStateCollecting]))
	}
	e.report.Table(table)

	isHonest := func(j *journey) bool { return strings.HasPrefix(j.row, "honest") }
	for name, is := range map[string]func(*journey) bool{
		"journeys_honest_approved":                    isHonest,
		"journeys_attacks_approved":                   func(j *journey) bool { return !isHonest(j) && j.performer != nil },
		"journeys_attacks_without_challenge_approved": func(j *journey) bool { return j.performer == nil },
	} {
		n, ends := count(is)
		e.share(name, ends[api.SessionStateApproved], n)
	}
}
