package past

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/state"
)

// FillLikeFirst adds approved customers to a data directory that has one tenant. Each gets the result of that tenant's first
// session with another document number, so that jobs which read results find what the directory's release really stored.
func FillLikeFirst(ctx context.Context, progress io.Writer, data string, customers int) error {
	blobs := &links{dir: filepath.Join(data, "blobs")}
	_, err := fill(ctx, progress, data, Owner{}, state.Approved, customers, 1, blobs.add)
	return err
}

// sample is the decrypted result of a real session.
type sample struct {
	summary json.RawMessage
	detail  json.RawMessage
	number  []byte // of the document
}

// firstSession returns the first session of the first tenant, and its owner.
func firstSession(v *state.View) (by Owner, session string, err error) {
	tenants, err := v.Tenants()
	if err != nil {
		return by, "", err
	}
	for _, tenant := range tenants {
		sessions, err := v.Sessions(tenant.Id, "", 1)
		if err != nil {
			return by, "", err
		}
		if len(sessions) > 0 {
			return Owner{Tenant: tenant.Id, Client: sessions[0].CreatedBy}, sessions[0].Id, nil
		}
	}
	return by, "", errors.New("the directory has no session")
}

// loadSample makes a session's result the one that the decider repeats.
func (d *decider) loadSample(v *state.View, id string) error {
	session, err := v.Session(d.caller.Tenant, id)
	if err != nil {
		return err
	}
	subject, err1 := v.Subject(session.Tenant, session.Subject)
	result, err2 := v.Result(session.Tenant, id)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	key, err := d.key.Subject(subject.Id, subject.Key)
	if err != nil {
		return err
	}

	template, err := v.Template(session.Tenant, id)
	if err != nil {
		return err
	}
	d.model = template.Model

	document, err := records.OpenDocument(key, result)
	if err != nil {
		return err
	}
	d.sample = &sample{number: []byte(document.Fields["number"].Value)}
	if len(d.sample.number) == 0 {
		return fmt.Errorf("the document of session %s has no number", id)
	}
	return errors.Join(
		records.OpenJSON(key, records.Place("results", "summary", id), result.Summary, &d.sample.summary),
		records.OpenJSON(key, records.Place("results", "detail", id), result.Detail, &d.sample.detail))
}

// newDetail returns the detail with a random document number, because customers who share one would be linked.
func (s *sample) newDetail() json.RawMessage {
	return bytes.ReplaceAll(s.detail, s.number, []byte(rand.Text()[:len(s.number)]))
}
