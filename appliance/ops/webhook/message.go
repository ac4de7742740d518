package webhook

import (
	"cmp"
	"encoding/json"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// TypeTest is the type of a message that only tests a webhook.
const TypeTest = "webhook.test"

// message is the body of a request. It is the same for each attempt, unless the person is erased meanwhile.
type message struct {
	Type      string      `json:"type"`
	Timestamp time.Time   `json:"timestamp"` // time of the change
	Data      messageData `json:"data"`
}

type messageData struct {
	Session   string `json:"session,omitempty"`
	State     string `json:"state,omitempty"`
	Kind      string `json:"kind,omitempty"`      // of the session; a test event has none
	Cancelled bool   `json:"cancelled,omitempty"` // the state stays expired, because receivers name no API version
	Outcome   string `json:"outcome,omitempty"`
	Case      string `json:"case,omitempty"`    // set if the session has a review case
	Webhook   string `json:"webhook,omitempty"` // set in test messages
	Test      bool   `json:"test,omitempty"`    // set for a test tenant, and in a trial
	Trial     bool   `json:"trial,omitempty"`
	Detached  bool   `json:"detached,omitempty"` // the session is erased, but its person is not
	Subject   string `json:"subject,omitempty"`  // instead of a session
	Status    string `json:"status,omitempty"`   // of that subject
	personalData
	// Assurance is set if a decision rests on anything other than pictures of the document and an uploaded selfie.
	Assurance assurance `json:"assurance,omitzero"`
}

// personalData is the part of a message that is decrypted when it is sent.
type personalData struct {
	Reference string `json:"subject_ref,omitempty"`
	records.Due
}

// openPersonalData decrypts what a webhook is to learn of an event's person. Of an erased person there is nothing.
func (n *Notifier) openPersonalData(w *command.Webhook, e *command.Notice) (p personalData, err error) {
	store, subject := n.records(), e.Subject
	if p.Due, err = store.OpenDue(w.Tenant, subject, e.Due); err == nil && w.WithReference {
		if subject == "" {
			var row *command.Session
			row, err = store.Session(w.Tenant, e.Session)
			subject = row.GetSubject()
		}
		if err == nil {
			p.Reference, err = store.Reference(w.Tenant, subject)
		}
	}
	if records.IsUnreadable(err) {
		return personalData{}, nil
	}
	return p, err
}

type assurance struct {
	Document        string `json:"document"`
	CloningExcluded *bool  `json:"cloning_excluded,omitempty"` // only with a chip
	Presence        string `json:"presence,omitempty"`
}

func assuranceOf(n *command.Notice) assurance {
	a := assurance{Document: n.Assurance, Presence: n.Presence}
	if a.Document == "chip" {
		a.CloningExcluded = &n.CloningExcluded
	}
	return a
}

func encodeMessage(of *command.Tenant, trial bool, n *command.Notice, p personalData) ([]byte, error) {
	var kind, sessionState, status string
	if n.Session != "" {
		kind = cmp.Or(n.Kind, state.KindIdentity) // the state leaves out the usual kind
		sessionState = n.State
	} else {
		status = n.State
	}
	return json.Marshal(message{n.Type, time.Unix(0, n.AtNs).UTC(),
		messageData{
			Session:      n.Session,
			State:        sessionState,
			Status:       status,
			Kind:         kind,
			Cancelled:    n.Cancelled,
			Outcome:      n.Outcome,
			Case:         n.Case,
			Test:         of.Test != "" || trial,
			Trial:        trial,
			Assurance:    assuranceOf(n),
			Detached:     n.Detached,
			Subject:      n.Subject,
			personalData: p,
		}})
}
