package rest

import (
	"net/http"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (s *Server) ListCases(w http.ResponseWriter, r *http.Request, params api.ListCasesParams) {
	s.handle(w, r, func(c access.Caller) error {
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		q := review.Query{Mine: params.Mine != nil && *params.Mine, All: params.All != nil && *params.All, After: after, Limit: n}
		if params.Desk != nil {
			q.Queue = string(*params.Desk)
		}
		page, err := s.Reviews.Queue(r.Context(), c, q)
		if err != nil {
			return err
		}
		out := api.Cases{Cases: []api.Case{}, Free: page.Free, Mine: page.Mine, Overdue: page.Late}
		for _, one := range page.Cases {
			out.Cases = append(out.Cases, caseResponse(one, c))
		}
		if page.Next != "" {
			out.Next = ptrOrNil(encodeCursor(page.Next))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) GetCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.GetCaseParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		one, err := s.Reviews.Get(r.Context(), c, id)
		if err != nil {
			return err
		}
		out := caseResponse(one, c)
		found, origin, err := s.Reviews.Hits(r.Context(), one)
		if err != nil {
			return err
		}
		out.Screening, out.Origin = screeningResponse(found, c.Test != ""), ptrOrNil(origin)
		out.MonitoredCustomer, out.SubjectRef = monitoredCustomerResponse(one.Customer), ptrOrNil(one.Reference)
		earlier, err := s.Reviews.EarlierMatches(r.Context(), one, found)
		if err != nil {
			return err
		}
		addEarlierMatches(&out, earlier)
		if len(one.Entered) > 0 {
			var all []api.EnteredIdentity
			for _, e := range one.Entered {
				all = append(all, api.EnteredIdentity{Name: e.Name, BirthDate: e.Birth, DocumentNumber: e.Number, By: e.By, At: timeFromNs(e.At.UnixNano())})
			}
			out.Identities = &all
		}
		if len(one.Before) > 0 {
			all := []api.Decision{}
			for _, d := range one.Before {
				all = append(all, *decisionResponse(d, nil, s.responseOptionsFor(r)))
			}
			out.EarlierDecisions = &all
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func addEarlierMatches(out *api.Case, earlier []screening.EarlierMatch) {
	var all []api.EarlierMatch
	for _, m := range earlier {
		all = append(all, api.EarlierMatch{Why: m.Why, Subject: m.Subject, List: m.List, Entry: m.Entry, Category: string(m.Category), By: m.By,
			At: timeFromNs(m.At.UnixNano()), Text: m.String()})
		out.EarlierMatches, out.People = &all, 2
	}
}

// handleCaseAction handles a case action that takes no body.
func (s *Server) handleCaseAction(w http.ResponseWriter, r *http.Request, key *api.IdempotencyKey, about string,
	do func(access.Caller, *proposal.Idempotency) (*review.Case, error)) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, requestHash(r, []byte(about)))
		if err != nil {
			return err
		}
		return writeCase(w, c)(do(c, idem))
	})
}

func writeCase(w http.ResponseWriter, c access.Caller) func(*review.Case, error) error {
	return func(one *review.Case, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, caseResponse(one, c))
	}
}

func (s *Server) ClaimNextCase(w http.ResponseWriter, r *http.Request, params api.ClaimNextCaseParams) {
	queue := ""
	if params.Desk != nil {
		queue = string(*params.Desk)
	}
	s.handleCaseAction(w, r, params.IdempotencyKey, queue, func(c access.Caller, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.ClaimNext(r.Context(), c, queue, idem)
	})
}

func (s *Server) ClaimCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.ClaimCaseParams) {
	s.handleCaseAction(w, r, params.IdempotencyKey, "", func(c access.Caller, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Claim(r.Context(), c, id, idem)
	})
}

func (s *Server) ReleaseCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.ReleaseCaseParams) {
	s.handleCaseAction(w, r, params.IdempotencyKey, "", func(c access.Caller, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Release(r.Context(), c, id, idem)
	})
}

// handleCaseActionJSON handles a case action with a JSON body of type T.
func handleCaseActionJSON[T any](s *Server, w http.ResponseWriter, r *http.Request, key *api.IdempotencyKey,
	do func(access.Caller, T, *proposal.Idempotency) (*review.Case, error)) {
	s.handle(w, r, func(c access.Caller) error {
		var in T
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		return writeCase(w, c)(do(c, in, idem))
	})
}

func (s *Server) DecideCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.DecideCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseDecision, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Decide(r.Context(), c, id, review.Decision{Outcome: string(in.Outcome), Reason: string(in.Reason), Note: derefString(in.Note),
			Diligence: derefString(in.DueDiligence)}, idem)
	})
}

func (s *Server) EnterIdentity(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.EnterIdentityParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseIdentity, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.EnterIdentity(r.Context(), c, id, records.Identity{Name: in.Name, Birth: in.BirthDate, Number: in.DocumentNumber}, idem)
	})
}

func (s *Server) AssignCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.AssignCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseAssignment, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Assign(r.Context(), c, id, derefString(in.Assignee), idem)
	})
}

func (s *Server) NoteCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.NoteCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.NewCaseComment, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.AddNote(r.Context(), c, id, in.Note, idem)
	})
}

func (s *Server) EscalateCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.EscalateCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseNote, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Escalate(r.Context(), c, id, derefString(in.Note), idem)
	})
}

func (s *Server) ReopenCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.ReopenCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseNote, idem *proposal.Idempotency) (*review.Case, error) {
		return s.Reviews.Reopen(r.Context(), c, id, derefString(in.Note), idem)
	})
}

func (s *Server) RetakeCase(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.RetakeCaseParams) {
	handleCaseActionJSON(s, w, r, params.IdempotencyKey, func(c access.Caller, in api.CaseRetake, idem *proposal.Idempotency) (*review.Case, error) {
		pictures := map[string]string{}
		for _, p := range in.Pictures {
			if !p.Slot.Valid() {
				return nil, problem.New(problem.BadValue, "unknown slot %.40q", p.Slot).WithField("pictures.slot")
			}
			if _, twice := pictures[string(p.Slot)]; twice {
				return nil, problem.New(problem.BadValue, "%s is named twice", p.Slot).WithField("pictures.slot")
			}
			pictures[string(p.Slot)] = derefString((*string)(p.Reason))
		}
		return s.Reviews.RequestRetake(r.Context(), c, id, pictures, derefString(in.Note), idem)
	})
}

// caseResponse converts a case to its API form for the given caller.
func caseResponse(c *review.Case, by access.Caller) api.Case {
	out := api.Case{Id: c.ID, Session: c.Session, Subject: c.Subject, State: api.CaseState(c.State), Desk: api.CaseDesk(c.Desk),
		Priority: int(c.Triage.Priority), People: 1, Voted: ptrOrNil(c.Voted), Reasons: []string{}, OpenedAt: timeFromNs(c.OpenedNs),
		DueAt: timeFromNs(c.DueNs), Overdue: c.Late, Monitored: ptrOrNil(c.Monitoring),
		Steps: []api.CaseStep{}, ClaimedUntil: optionalTime(c.LeaseNs), ClaimedBy: ptrOrNil(c.Holder.GetId()), Test: ptrOrNil(by.Test != "")}
	out.AssignedTo = ptrOrNil(c.Assignee)
	var notes []api.CaseComment
	for _, one := range c.Remarks {
		notes = append(notes, api.CaseComment{Note: one.Text, By: one.By, At: timeFromNs(one.At.UnixNano())})
		out.Notes = &notes
	}
	if c.Accepting() != nil && c.State == state.CaseOpen {
		out.Voted = ptrOrNil(true)
	}
	if c.Triage.Second || c.Accepting() != nil {
		out.People = 2
	}
	if c.State == state.CaseJoined { // clients generated for 0.3.0 fail on a state that they do not know
		out.State = state.CaseWaiting
	}
	if c.Follows != "" {
		out.Follows = ptrOrNil(state.CaseID(c.Follows))
	}
	out.SameFaceAs = ptrOrNil(c.SameFaceAs)
	if len(c.Followers) > 0 {
		out.OtherSessions = &c.Followers
	}
	out.Reasons = append(out.Reasons, c.Reasons...)
	if slices.ContainsFunc(c.Reasons, state.IsHitReason) && !slices.Contains(c.Reasons, screening.HitReason) {
		out.Reasons = append(out.Reasons, screening.HitReason) // clients written for 0.3.0 know every alert by this code
	}
	for i, one := range c.Steps {
		if one.Action == state.StepIdentify || one.Action == state.StepRevote { // clients generated for 0.3.0 fail on an action that they do not know
			continue
		}
		step := caseStepResponse(one)
		if c.Notes != nil {
			step.Note, step.DueDiligence = ptrOrNil(c.Notes[i]), ptrOrNil(c.Diligence[i])
		}
		out.Steps = append(out.Steps, step)
	}
	if c.State == state.CaseDecided {
		out.Review = reviewResponse(state.Votes(c.Case))
	}
	if earlier := state.Pictures(c.Earlier); len(earlier) > 0 {
		all := []api.Evidence{}
		for _, e := range earlier {
			all = append(all, evidenceResponse(e))
		}
		out.EarlierPictures = &all
	}
	return out
}

func caseStepResponse(s *command.Step) api.CaseStep {
	return api.CaseStep{Action: api.CaseAction(s.Action), By: s.By.GetId(), At: timeFromNs(s.AtNs),
		Outcome: ptrOrNil(api.CaseOutcome(s.Outcome)), Reason: ptrOrNil(s.Reason), Location: locationResponse(s.Location.Value())}
}

// reviewResponse returns the outcome of the reviewers' votes, or nil if there are none.
func reviewResponse(votes []*command.Step) *api.Review {
	if len(votes) == 0 {
		return nil
	}
	last := votes[len(votes)-1]
	out := &api.Review{Outcome: api.CaseOutcome(last.Outcome), Reason: last.Reason, DecidedAt: timeFromNs(last.AtNs),
		DecidedBy: last.By.GetId(), Votes: []api.CaseStep{}}
	for _, one := range votes {
		out.Votes = append(out.Votes, caseStepResponse(one))
	}
	return out
}
