package records

import (
	"errors"
	"slices"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// MaxSessionsRead limits the sessions of one subject that are read to name or index it. Nobody has nearly as many.
const MaxSessionsRead = 1000

// Label is what a list shows about a customer. Every field but Subject may be empty.
type Label struct {
	Subject   string
	Reference string // the bank's own
	Identity
	// Source is the session that Identity is from.
	Source string
}

// Current returns the identity to show for a session: the latest that a reviewer entered, or else the latest that
// was read. Its name is empty if there is none.
func (h *History) Current() Identity {
	for _, e := range slices.Backward(h.Entered) {
		if !e.Replaces {
			return e.Identity
		}
	}
	if len(h.Queries) == 0 {
		return Identity{}
	}
	return identityOf(h.Queries[0])
}

func identityOf(q match.Query) Identity {
	i := Identity{Name: q.Names[0]}
	if i.Name == strings.ToUpper(i.Name) { // documents print names in capitals, which are hard to scan in a list
		i.Name = strings.ReplaceAll(cases.Title(language.Und).String(i.Name), "i\u0307", "i") // İ would keep its dot above the i's own
	}
	if len(q.Births) > 0 {
		i.Birth = q.Births[0].String()
	}
	if len(q.Documents) > 0 {
		i.Number = q.Documents[0]
	}
	return i
}

// Label returns the label of a subject. The identity is that of the given session. If session is empty, it is that
// of the newest approved session with a name, or else of the newest with a name, so that a failed attempt with
// somebody else's document does not rename a customer.
func (s *Store) Label(tenant, subject, session string) (Label, error) {
	u, row, err := s.Subject(tenant, subject)
	if err != nil {
		return Label{}, err
	}
	l := Label{Subject: subject}
	if l.Reference, err = OpenReference(u, row); err != nil {
		return Label{}, err
	}
	if asked, err := s.Session(tenant, session); err == nil && state.IsReauthentication(asked) { // it has the identity of the face on file
		if session, u, err = s.faceOnFile(asked, u); err != nil {
			return Label{}, err
		}
	}
	sessions := []string{session}
	if session == "" {
		if sessions, err = s.sessionsByTrust(tenant, subject); err != nil {
			return Label{}, err
		}
	}
	return l, s.identify(&l, u, tenant, sessions, session == "")
}

// faceOnFile returns the session that a re-authentication was compared with, and its subject's key. If that session is gone,
// or is another customer's since a link was undone, it returns no session and the subject's own key.
func (s *Store) faceOnFile(r *command.Session, own *keys.Subject) (string, *keys.Subject, error) {
	var linked []string
	from, err := state.Read(s.State, func(v *state.View) (*command.Session, error) {
		linked = append(v.LinkedSubjects(r.Tenant, r.Subject), r.Subject)
		return v.Session(r.Tenant, r.FaceSession)
	})
	switch {
	case errors.Is(err, state.ErrNotFound), err == nil && !slices.Contains(linked, from.Subject):
		return "", own, nil
	case err != nil:
		return "", nil, err
	}
	u, err := s.SubjectKey(r.Tenant, from.Subject)
	return from.Id, u, err
}

// identify gives l the identity of the first session that has one.
func (s *Store) identify(l *Label, u *keys.Subject, tenant string, sessions []string, onlyOnFile bool) error {
	for _, session := range sessions {
		h, err := s.readHistory(u, tenant, session, onlyOnFile)
		if err != nil {
			return err
		}
		if i := h.Current(); i.Name != "" {
			l.Identity, l.Source = i, session
			break
		}
	}
	return nil
}

// sessionsByTrust returns the IDs of a subject's sessions in the order of ByTrust.
func (s *Store) sessionsByTrust(tenant, subject string) (ids []string, err error) {
	var all []*command.Session
	err = s.State.View(func(v *state.View) error {
		for _, session := range slices.Backward(v.SubjectSessionIDs(tenant, subject, MaxSessionsRead)) {
			if row, err := v.Session(tenant, session); err == nil {
				all = append(all, row)
			} else if !errors.Is(err, state.ErrNotFound) {
				return err
			}
		}
		return nil
	})
	for _, row := range ByTrust(all) {
		ids = append(ids, row.Id)
	}
	return ids, err
}

// ByTrust returns those of a person's sessions that can name them, the best source first, so that an attempt with somebody
// else's document renames nobody. It keeps the order of equal sources.
func ByTrust(all []*command.Session) []*command.Session {
	rank := func(x *command.Session) int {
		approved, onFile := x.State == state.Approved, state.IsOnFile(x)
		yields := x.Imported.GetNewRecord() || state.IsImported(x) // an import must not rename a customer whose verification is under review
		return slices.Index([]bool{
			approved && state.VerifiesPerson(x),
			approved || state.IsMonitoring(x) && !yields,
			onFile && !yields,
			onFile,
			x.Past.GetApproved(), // and revoked
			true,
		}, true)
	}
	named := slices.DeleteFunc(slices.Clone(all), state.IsReauthentication)
	slices.SortStableFunc(named, func(a, b *command.Session) int { return rank(a) - rank(b) })
	return named
}
