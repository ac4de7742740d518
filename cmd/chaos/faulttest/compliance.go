package faulttest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
)

// watchlist is the name of the compliance team's screening list.
const watchlist = "watch"

// compliance is a team that works in a test tenant of its own while the nodes are broken: it
// lists customers, decides their cases, sets holds, changes retention and erases. Specimens cost
// no inference and have a face and a name each, so that one list can hit several customers.
type compliance struct {
	first, second []*client.Client // clients of two users, one per node
	teller        []*client.Client // sends the sessions, on which neither of them could otherwise vote
	calls         int
	entries       []string // rows of the list so far
	done          []fact   // in the current round
	decided       int      // cases, in the present round
}

// fact is an acknowledged action of the team, which every node must show from then on.
type fact struct {
	what  string
	holds func(context.Context, *client.Client) (bool, error)
}

func (t *testCluster) hireCompliance(ctx context.Context) error {
	made, err := t.targets[0].admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: "Compliance", Name: "admin", Test: new(api.TenantTestSpecimens)})
	if err != nil {
		return err
	}
	admin, err := t.cluster.Each(*made.Key)
	if err != nil {
		return err
	}
	t.team = &compliance{}
	for _, person := range []*[]*client.Client{&t.team.first, &t.team.second, &t.team.teller} {
		c, err := admin[0].CreateClient(ctx,
			"", api.ClientRequest{Name: "officer", Roles: []api.Role{api.RoleOperator, api.RoleReviewer, api.RoleCompliance, api.RoleTenantAdmin}})
		if err != nil {
			return err
		}
		if *person, err = t.cluster.Each(*c.Key); err != nil {
			return err
		}
	}
	return nil
}

// officer is the team during one round.
type officer struct {
	*compliance
	traffic *traffic
}

func (o officer) run(ctx context.Context) {
	for n := 0; ctx.Err() == nil && !o.traffic.draining(); n++ {
		if err := o.cycle(ctx, fmt.Sprintf("%sc%d", o.traffic.prefix, n)); err != nil {
			o.traffic.found(Refused, "compliance: %v", err)
			return
		}
	}
}

// retry repeats a call at one node after another until it succeeds, so the call must be idempotent. It
// returns the last error when the round is over.
func (o officer) retry(ctx context.Context, what string, person []*client.Client, do func(context.Context, *client.Client) error) error {
	for {
		o.calls++
		limit, cancel := context.WithTimeout(ctx, askTime)
		err := do(limit, person[o.calls%len(person)])
		cancel()
		if err == nil {
			return nil
		}
		if errors.Is(err, errBroken) || !process.Sleep(ctx, 200*time.Millisecond) {
			return fmt.Errorf("%s: %w", what, err)
		}
	}
}

var errBroken = errors.New("a guarantee is broken")

// ensure repeats an action until a fact holds. Once the action is acknowledged, the fact must hold.
func (o officer) ensure(ctx context.Context, person []*client.Client, f fact, act func(context.Context, *client.Client) error) error {
	acknowledged := false
	return o.retry(ctx, f.what, person, func(ctx context.Context, c *client.Client) error {
		for {
			switch holds, err := f.holds(ctx, c); {
			case err != nil || holds:
				return err
			case acknowledged:
				return fmt.Errorf("%w: it was acknowledged, and a node does not show it", errBroken)
			}
			if err := act(ctx, c); err != nil {
				return err
			}
			acknowledged = true
		}
	})
}

func inState(session string, states ...api.SessionState) fact {
	return fact{fmt.Sprintf("%s is %v", session, states), func(ctx context.Context, c *client.Client) (bool, error) {
		s, err := c.Session(ctx, session, 0)
		return err == nil && slices.Contains(states, s.State), err
	}}
}

func onHold(subject string, is bool) fact {
	return fact{fmt.Sprintf("%s is on hold: %v", subject, is), func(ctx context.Context, c *client.Client) (bool, error) {
		_, err := c.Hold(ctx, subject, api.PurposeReview)
		if Status(err) == http.StatusNotFound {
			return !is, nil
		}
		return is, err
	}}
}

// cycle takes three new customers through a list that names them all: one is cleared and kept on
// hold, one is rejected, and one is cleared and erased.
func (o officer) cycle(ctx context.Context, name string) error {
	var all [3]*api.Session
	for i := range all {
		var err error
		if all[i], err = o.onboard(ctx, fmt.Sprintf("%s-%d", name, i)); err != nil {
			return err
		}
	}
	if err := o.publish(ctx, name); err != nil {
		return err
	}
	kept, rejected, erased := all[0], all[1], all[2]
	for _, s := range all {
		err := o.retry(ctx, "a case for "+s.Id, o.first, func(ctx context.Context, c *client.Client) error {
			if holds, err := inState(s.Id, api.SessionStateReview).holds(ctx, c); err != nil || !holds {
				return errors.Join(err, errors.New("the list has not opened it"))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	steps := []func() error{
		func() error { return o.hold(ctx, kept.Subject) },
		func() error { return o.decide(ctx, kept.Id, api.SessionStateApproved) },
		func() error { return o.decide(ctx, rejected.Id, api.SessionStateRejected) },
		func() error { return o.decide(ctx, erased.Id, api.SessionStateApproved) },
		func() error { return o.changeRetention(ctx, rejected.Subject) },
		func() error { return o.hold(ctx, erased.Subject) },
		func() error { return o.erase(ctx, erased) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	o.decided += len(all)
	// A later entry of the list may name the kept customer again.
	o.done = append(o.done, inState(kept.Id, api.SessionStateApproved, api.SessionStateReview), onHold(kept.Subject, true),
		inState(rejected.Id, api.SessionStateRejected), inState(erased.Id, api.SessionStateErased))
	return nil
}

// onboard verifies a customer, and adds the name to the next version of the list.
func (o officer) onboard(ctx context.Context, key string) (s *api.Session, err error) {
	err = o.retry(ctx, "verification "+key, o.teller, func(ctx context.Context, c *client.Client) error {
		document, selfie := withComment(o.traffic.Specimen, key+" document"), withComment(o.traffic.Specimen, key+" selfie")
		if s, err = Verify(ctx, c, key, 5*time.Second, o.traffic.request(key), document, selfie); err != nil {
			return err
		}
		r, err := c.Result(ctx, s.Id, api.PurposeReview)
		if err != nil {
			return err
		}
		var holder map[string]struct{ Value string }
		b, err := json.Marshal(r.Document["fields"])
		if err := errors.Join(err, json.Unmarshal(b, &holder)); err != nil || holder["surname"].Value == "" {
			return fmt.Errorf("%w: the result has no name: %s: %v", errBroken, b, err)
		}
		o.entries = append(o.entries, fmt.Sprintf("%s,person,%s %s,%s\n", key, holder["given_names"].Value, holder["surname"].Value, holder["birth"].Value))
		return nil
	})
	return s, err
}

// publish imports and activates the list as it is now.
func (o officer) publish(ctx context.Context, key string) error {
	file := []byte("id,type,name,birth_date\n" + strings.Join(o.entries, ""))
	active := fact{"the list " + key + " is active", func(ctx context.Context, c *client.Client) (bool, error) {
		l, err := c.List(ctx, watchlist)
		if Status(err) == http.StatusNotFound {
			return false, nil
		}
		return err == nil && l.Active != nil && l.Active.Entries == len(o.entries), err
	}}
	return o.ensure(ctx, o.first, active, func(ctx context.Context, c *client.Client) error {
		l, err := c.ImportList(ctx, key, watchlist, nil, &client.File{Name: "watch.csv", Body: io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file)))})
		if err == nil && l.Waiting != nil {
			_, err = c.ActivateList(ctx, "", watchlist, l.Waiting.Id)
		}
		return err
	})
}

// decide claims a session's case, judges its hits and votes. An approval takes a second vote, because the hits are exact.
func (o officer) decide(ctx context.Context, session string, outcome api.SessionState) error {
	of := "cas_" + strings.TrimPrefix(session, "ses_")
	decision, judgement := api.CaseDecision{Outcome: api.CaseOutcome(outcome), Reason: "not_listed"}, api.JudgementOther
	if outcome == api.SessionStateRejected {
		decision.Reason, judgement = "listed", api.JudgementSame
	}
	decided := fact{fmt.Sprintf("%s is %s", of, outcome), func(ctx context.Context, c *client.Client) (bool, error) {
		is, err := c.Case(ctx, of, api.PurposeReview) // the case keeps its step, even if a list reopens it
		return err == nil && slices.ContainsFunc(is.Steps, func(s api.CaseStep) bool { return s.Action == "decide" }), err
	}}
	err := o.ensure(ctx, o.first, decided, func(ctx context.Context, c *client.Client) error {
		if _, err := c.ClaimCase(ctx, "", of); err != nil {
			return err
		}
		r, err := c.Result(ctx, session, api.PurposeReview)
		if err != nil {
			return err
		}
		if r.Screening == nil || len(r.Screening.Hits) == 0 {
			return fmt.Errorf("%w: the case shows no hit", errBroken)
		}
		for _, h := range r.Screening.Hits {
			judged := api.HitJudgement{List: h.List, Entry: h.Entry, Judgement: judgement, Rationale: new("compared with the entry")}
			if _, err := c.JudgeHit(ctx, "", of, judged); err != nil {
				return err
			}
		}
		_, err = c.DecideCase(ctx, "decide "+of, of, decision)
		return err
	})
	if err != nil {
		return err
	}
	return o.ensure(ctx, o.second, inState(session, outcome), func(ctx context.Context, c *client.Client) error {
		if _, err := c.ClaimCase(ctx, "", of); err != nil {
			return err
		}
		_, err := c.DecideCase(ctx, "confirm "+of, of, decision)
		return err
	})
}

func (o officer) hold(ctx context.Context, subject string) error {
	return o.ensure(ctx, o.first, onHold(subject, true), func(ctx context.Context, c *client.Client) error {
		_, err := c.SetHold(ctx, subject, api.HoldRequest{Reason: o.traffic.canary})
		return err
	})
}

// erase checks that erasure is refused during the hold, and succeeds once the hold is lifted.
func (o officer) erase(ctx context.Context, s *api.Session) error {
	erase := func(ctx context.Context, c *client.Client) error {
		_, err := c.EraseSubject(ctx, s.Subject, api.ErasureReasonSubjectRequest)
		return err
	}
	err := o.retry(ctx, "the erasure of "+s.Subject+", who is on hold", o.first, func(ctx context.Context, c *client.Client) error {
		switch err := erase(ctx, c); {
		case err == nil:
			return errBroken
		case Status(err) != http.StatusConflict:
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = o.ensure(ctx, o.first, onHold(s.Subject, false), func(ctx context.Context, c *client.Client) error {
		_, err := c.ClearHold(ctx, s.Subject)
		return err
	})
	if err != nil {
		return err
	}
	return o.ensure(ctx, o.first, inState(s.Id, api.SessionStateErased), erase)
}

// changeRetention ends a relationship, and sets other periods than the last cycle's. In a test tenant they apply at once.
func (o officer) changeRetention(ctx context.Context, subject string) error {
	err := o.retry(ctx, "the end of "+subject, o.first, func(ctx context.Context, c *client.Client) error {
		_, err := c.SetRelationship(ctx, subject, api.RelationshipRequest{State: api.RelationshipStateEnded})
		return err
	})
	if err != nil {
		return err
	}

	months := 12 + len(o.entries)%48
	areSet := fact{fmt.Sprintf("pictures are kept for %d months", months), func(ctx context.Context, c *client.Client) (bool, error) {
		r, err := c.Retention(ctx)
		return err == nil && r.Periods != nil && r.Periods.Pictures == months, err
	}}
	return o.ensure(ctx, o.first, areSet, func(ctx context.Context, c *client.Client) error {
		_, err := c.SetRetention(ctx, api.RetentionPeriods{Pictures: months, Templates: months, Results: 60})
		return err
	})
}

// checkCompliance reports the compliance team's actions in this round that a node does not show.
func (t *testCluster) checkCompliance(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	return t.onEach(func(n target) error {
		for _, f := range t.team.done {
			if holds, err := f.holds(ctx, t.team.first[slices.Index(t.targets, n)]); err != nil {
				return fmt.Errorf("%s: %w", f.what, err)
			} else if !holds {
				t.found(Lost, "on %s: %s", n.name, f.what)
			}
		}
		return nil
	})
}
