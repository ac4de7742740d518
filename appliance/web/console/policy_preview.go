package console

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// dryRunPeriod is how far back a draft is tested against past sessions.
const dryRunPeriod = 30 * 24 * time.Hour

// dryRunPolicy returns a handler that shows what a draft would change, including its effect on the past month's
// sessions.
func dryRunPolicy(kind string) handler {
	return func(v *requestContext) error {
		return v.handleDraft(kind, true, func(d *policyDraft, seen uint64) error {
			beside, err := v.versionBeside(kind)
			if err != nil {
				return err
			}
			t, err := v.Sessions.DryRun(v.ctx(), v.who, kind, d.text,
				session.DryRunQuery{After: v.Now().Add(-dryRunPeriod), Last: v.r.PostForm.Get("more")}, v.idem)
			if err != nil {
				return err
			}
			p, err := v.policyPage(d, nil)
			if err != nil {
				return err
			}
			if p.Tried, err = v.previewOf(d, t, seen); err != nil {
				return err
			}
			p.Tried.Beside = beside
			p.IsUnsent = !d.isUnchanged()
			v.address = v.formPage()
			return v.render(p.Title, p)
		})
	}
}

// versionBeside returns the active version of the other kind of document, on which a preview also depends.
func (v *requestContext) versionBeside(kind string) (n uint64, err error) {
	other := map[string]string{state.Rules: state.Settings, state.Settings: state.Rules}[kind]
	return state.Read(v.State, func(s *state.View) (uint64, error) {
		status, err := s.PolicyStatus(v.who.Tenant, other)
		return status.GetNumber(), err
	})
}

func (v *requestContext) previewOf(d *policyDraft, t *session.DryRunResult, seen uint64) (*ui.DryRun, error) {
	s := d.active.Standing
	p := &ui.DryRun{Next: s.Newest + 1, Cases: t.Examples, Sessions: t.Looked, Back: t.Back, More: t.Last, Changes: changeViews(t.Changes),
		MayOpen: v.mayOpen("openSession")}
	if !d.isUnchanged() {
		p.Digest = draftDigest(d.text, s.Revision)
	}
	if now, err := v.Policies.Active(v.who.Tenant); err == nil { // only the button's text depends on it
		p.Second, _ = state.Read(v.State, func(view *state.View) (bool, error) {
			return view.TakesTwo(v.who.Tenant) || (now.Settings.Changes.Second && !view.IsFree(v.who.Tenant)), nil
		})
	}
	if seen != s.Revision {
		p.Warnings = append(p.Warnings, "The "+d.kind+" were changed while you were editing. This preview compares with what is active now.")
	}
	if s.Waiting != nil {
		p.Warnings = append(p.Warnings, "This replaces the change that awaits approval.")
	}
	if d.kind == state.Settings {
		e, err := v.Policies.WebhookEffectOfDraft(v.who, t.Settings)
		if err != nil {
			return nil, err
		}
		p.Changes = changeViews(append(d.form.Changes([]byte(d.active.Text), d.text), e.Changes()...))
		if e.Listed != nil {
			p.Warnings = append(p.Warnings, "These settings fix the webhooks: those that they list are switched on, and all others off.")
		}
	}
	for _, w := range t.Warnings {
		p.Warnings = append(p.Warnings, toSentence(w))
	}
	for _, one := range t.Differences {
		row := ui.Difference{Session: one.Session, Was: stateText(one.Was), Is: stateText(one.Is), At: one.At, Reviewed: stateText(one.Reviewed)}
		for _, code := range one.Codes {
			row.Reasons = append(row.Reasons, v.reasonText(code))
		}
		p.Differences = append(p.Differences, row)
	}
	p.Outcomes, p.Headline = outcomeShifts(t)
	return p, nil
}

// outcomeShifts counts each outcome before and after, and names the largest effect.
func outcomeShifts(t *session.DryRunResult) (all []ui.OutcomeShift, headline string) {
	if t.Looked == 0 {
		return nil, "Nothing to replay"
	}
	shift := map[string]int{}
	for _, d := range t.Differences {
		shift[d.Was]--
		shift[d.Is]++
	}
	headline = "Same totals"
	if len(t.Differences) == 0 {
		headline = "Same outcomes"
	}
	largest := 0
	var before, after ui.Segment
	for i, o := range []struct{ state, name, noun string }{
		{state.Approved, "Approved", ""}, {state.InReview, "In review", "review"}, {state.Rejected, "Rejected", "rejection"},
	} {
		was, by := t.Outcomes[o.state], shift[o.state]
		before = ui.Segment{X: before.X + before.Width, Width: 100 * float64(was) / float64(t.Looked)}
		after = ui.Segment{X: after.X + after.Width, Width: 100 * float64(was+by) / float64(t.Looked)}
		row := ui.OutcomeShift{Name: o.name, Series: i + 1, Was: was, Is: was + by, Change: "0", Before: before, After: after}
		if by != 0 {
			row.Change = fmt.Sprintf("%+d", by)
		}
		all = append(all, row)
		if n := max(by, -by); o.noun != "" && n > 0 && n >= largest {
			largest, headline = n, fmt.Sprintf("%d %s %s", n, map[bool]string{true: "more", false: "fewer"}[by > 0], o.noun)
			if n > 1 {
				headline += "s"
			}
		}
	}
	return all, headline
}

func changeViews(changes []strictyaml.Change) (all []ui.ValueChange) {
	for _, c := range changes {
		all = append(all, ui.ValueChange(c))
	}
	return all
}

// draftDigest identifies a draft, and the revision that its preview compared it with.
func draftDigest(text []byte, revision uint64) string {
	return fmt.Sprintf("%d.%x", revision, sha256.Sum256(text))
}

// unixLines undoes the line endings that browsers give a text area.
func unixLines(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) }

// changePolicy returns a handler that publishes a draft, unless it was edited after its preview, or somebody else
// has published since.
func changePolicy(kind string) handler {
	return func(v *requestContext) error {
		return v.handleDraft(kind, false, func(d *policyDraft, seen uint64) error {
			const advice = "preview your draft again, then publish it"
			if v.r.PostForm.Get("previewed") != draftDigest(d.text, seen) {
				return problem.New(problem.BadValue, "the draft has changed since its preview, so it was not published").
					WithField("document").WithAdvice(advice)
			}
			beside, err := v.versionBeside(kind)
			if err != nil {
				return err
			}
			if v.r.PostForm.Get("beside") == strconv.FormatUint(beside, 10) {
				published, err := v.Policies.Change(v.ctx(), v.who, kind, d.text, &seen, v.idem)
				if !errors.Is(err, problem.New(problem.Busy, "")) || seen == d.active.Standing.Revision {
					return v.redirectToPolicy(kind, published, err)
				}
			}
			return problem.New(problem.Busy, "the rules or settings were changed after your preview, so your draft was not published").
				WithHeading("The preview is out of date").WithAdvice(advice)
		})
	}
}
