package records

import (
	"slices"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"gatehouse/appliance/kyc/person"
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
	if n := len(h.Entered); n > 0 {
		return h.Entered[n-1].Identity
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

// Label returns the label of a subject. The identity is that of the given session. If session is empty, it is that of the record,
// so that an attempt with another person's document renames nobody.
func (s *Store) Label(tenant, subject, session string) (Label, error) {
	u, row, err := s.Subject(tenant, subject)
	if err != nil {
		return Label{}, err
	}
	l := Label{Subject: subject}
	if l.Reference, err = OpenReference(u, row); err != nil {
		return Label{}, err
	}
	asked, _ := s.Session(tenant, session) // identify meets the same error
	if session != "" && !state.IsReauthentication(asked) {
		return l, s.identify(&l, u, tenant, []string{session})
	}

	stored, err := state.Read(s.State, func(v *state.View) (*state.Record, error) { return v.Record(tenant, subject) })
	if err != nil {
		return Label{}, err
	}
	if session == "" { // a re-authentication is of the whole person, but a subject keeps its own name when it is linked
		stored.Entries = slices.DeleteFunc(stored.Entries, func(e *command.PersonEntry) bool { return e.Subject != subject })
	}
	own, err := s.OpenRecord(tenant, stored.Entries)
	if err != nil {
		return Label{}, err
	}
	if e := own.Current(); e != nil {
		l.Identity, l.Source = IdentityIn(e), e.Session
		return l, nil
	}

	// An applicant has no record, and goes by their newest attempt.
	attempts, err := state.Read(s.State, func(v *state.View) ([]string, error) {
		return v.SubjectSessionIDs(tenant, subject, MaxSessionsRead), nil
	})
	if err != nil {
		return Label{}, err
	}
	slices.Reverse(attempts)
	return l, s.identify(&l, u, tenant, attempts)
}

// IdentityIn returns the identity to show for an entry of a record.
func IdentityIn(e *person.Entry) Identity {
	return Identity{Name: e.Name, Birth: e.Birth, Number: e.Document.Number}
}

// identify gives l the identity of the first session that has one.
func (s *Store) identify(l *Label, u *keys.Subject, tenant string, sessions []string) error {
	for _, session := range sessions {
		h, err := s.History(u, tenant, session)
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
