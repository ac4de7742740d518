package review

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// NotScreened is the reason that a case shows if a screening list is active but the case has no name to
// screen.
const NotScreened = "screening.not_screened"

const (
	// maxIdentities bounds the identities of one case: each is screened at every list change.
	maxIdentities = 10
	// maxName and maxNumber, in characters, are several times what a passport has room for.
	maxName   = 200
	maxNumber = 40
	// firstBirthYear catches a mistyped century, which would lower the score of a true match.
	firstBirthYear = 1900
)

// EnterIdentity records and screens the identity that the holder of a case has typed. It adds
// to what was read or typed before, and replaces nothing. A hit moves the case to compliance,
// which can end the caller's claim.
func (s *Service) EnterIdentity(ctx context.Context, c access.Caller, of string, typed records.Identity, idem *proposal.Idempotency) (*Case, error) {
	s.entering.Lock()
	defer s.entering.Unlock()
	for {
		if err := s.store.Cluster.Read(ctx); err != nil {
			return nil, err
		}
		row, _, err := s.loadCase(c.Tenant, of)
		if err != nil {
			return nil, err
		}
		if typed, err = checkIdentity(typed, s.store.Now()); err != nil {
			return nil, err
		}
		p, events, err := s.identityCommand(ctx, c, row, typed)
		if err != nil {
			return nil, err
		}
		if out, err := s.proposeStep(ctx, c, of, command.Type_ENTER_IDENTITY, p, idem, events...); !records.IsListsChanged(err) {
			return out, err
		}
	}
}

// identityCommand screens a typed identity, and returns the command and the events that record it.
func (s *Service) identityCommand(ctx context.Context, c access.Caller, row *command.Case,
	typed records.Identity) (*command.EnterIdentity, []*command.Event, error) {
	u, err := s.store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return nil, nil, err
	}
	history, err := s.store.History(u, row.Tenant, row.Session)
	if err != nil {
		return nil, nil, err
	}
	if len(history.Entered) >= maxIdentities {
		return nil, nil, problem.New(problem.CaseClosed, "the case already has %d entered identities",
			maxIdentities).WithAdvice("decide it, or start a new verification")
	}
	found, err := s.screening.Search(ctx, row.Tenant, row.Subject, typed.Query())
	if err != nil {
		return nil, nil, err
	}
	p, entered := &command.EnterIdentity{Session: row.Session, Screened: found.Versions()}, records.EnteredIdentity{Identity: typed}
	name := audit.Opening{Field: "name", Value: typed.Name}
	noted := caseEvent(c, audit.ReviewNote, row)
	noted.Reason = "identity_entered"
	if err := s.store.AddCommitments(noted, u, row.Tenant, name, audit.Opening{Field: "birth", Value: typed.Birth},
		audit.Opening{Field: "number", Value: typed.Number}); err != nil {
		return nil, nil, err
	}
	events := []*command.Event{noted}
	if found != nil {
		if found.Missing == screening.Unloaded {
			return nil, nil, problem.New(problem.Unavailable,
				"the screening lists could not be loaded, so the name cannot be screened now").WithAdvice("try again in a minute; the node's log has the cause")
		}
		screened := proposal.Event(c, audit.ScreeningPerform, "session", row.Session)
		screened.Subject, screened.Facts = row.Subject, map[string]string{"case": state.CaseID(row.Session)}
		if err := s.store.AddCommitments(screened, u, row.Tenant, s.screening.AddToEvent(screened, found), name); err != nil {
			return nil, nil, err
		}
		events = append(events, screened)
		if found.Alerts() > 0 {
			p.Reason = found.Reason()
			if p.Triage, err = s.policies.HitTriage(row.Tenant, p.Reason); err != nil {
				return nil, nil, err
			}
		}
		if p.Alerts, err = s.screening.AlertRecords(u, row.Tenant, row.Subject, row.Session, found); err != nil {
			return nil, nil, err
		}
		entered.Hits = slices.DeleteFunc(found.Hits, func(h screening.Hit) bool { return !h.Alert || history.Screening.HasAlert(h) })
	}
	if p.Typed, err = entered.Seal(u, row.Session); err != nil {
		return nil, nil, err
	}
	p.Identity, err = screening.SealIdentities(u, row.Session, records.WithSetAside(screening.AddQuery(history.Queries, typed.Query()), history.SetAside)...)
	return p, events, err
}

// checkIdentity validates a typed identity, and returns it with its white space normalised.
func checkIdentity(i records.Identity, now time.Time) (records.Identity, error) {
	for _, field := range []*string{&i.Name, &i.Birth, &i.Number} {
		*field = strings.Join(strings.Fields(*field), " ")
	}
	if !isPlainText(i.Name, maxName) || countRunes(i.Name, unicode.IsLetter) < 2 {
		return i, problem.New(problem.BadValue, "the name must have at least two letters, at most %d characters, and no control characters",
			maxName).WithField("name")
	}
	// Dates in ISO form sort as text.
	if birth, ok := party.ParseDate(i.Birth); !ok || birth.Year < firstBirthYear || i.Birth > now.UTC().Format(time.DateOnly) {
		return i, problem.New(problem.BadValue, "the date of birth must be from %d to today, like 1974-08-12; for a partial date, 1974-08 or 1974",
			firstBirthYear).WithField("birth_date")
	}
	if !isPlainText(i.Number, maxNumber) || countRunes(i.Number, unicode.IsLetter)+countRunes(i.Number, unicode.IsDigit) == 0 {
		return i, problem.New(problem.BadValue, "the document number must have a letter or digit, at most %d characters, and no control characters",
			maxNumber).WithField("document_number")
	}
	return i, nil
}

// isPlainText reports whether s is valid UTF-8 of at most limit characters, without control characters that
// would make it display differently from what is screened.
func isPlainText(s string, limit int) bool {
	return utf8.ValidString(s) && utf8.RuneCountInString(s) <= limit && !strings.ContainsFunc(s, func(r rune) bool {
		return unicode.In(r, unicode.Cc, unicode.Bidi_Control)
	})
}

func countRunes(s string, match func(rune) bool) (n int) {
	for _, r := range s {
		if match(r) {
			n++
		}
	}
	return n
}

// markUnscreened adds the reason NotScreened to the undecided cases that need a name. The reason
// is not stored, because it comes and goes with the tenant's lists.
func (s *Service) markUnscreened(cases ...*Case) error {
	for _, c := range cases {
		if c.State == state.CaseDecided {
			continue
		}
		needed, err := s.NeedsName(c.Case)
		if err != nil {
			return err
		}
		if needed {
			c.Reasons = append(c.Reasons, NotScreened)
		}
	}
	return nil
}
