package faulttest

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/history"
)

// session is what its client knows about a session. What the nodes have promised about it is in the history.
type session struct {
	key    string // the idempotency key that creates it
	single bool   // it is verified in one call

	id, subject     string // empty until they are acknowledged
	state           api.SessionState
	evidence        map[api.Slot]string // the acknowledged pictures' identifiers
	decided         bool
	erasing, erased bool // the erasure was requested; it was acknowledged
	unsure          bool // the state must be read before the next step
}

func slots() []api.Slot { return []api.Slot{api.SlotDocumentFront, api.SlotSelfie} }

// Settled reports whether a session's verification is over, with or without a decision.
func Settled(s api.SessionState) bool {
	return !isOpen(s) && s != api.SessionStateSubmitted && s != api.SessionStateProcessing
}

// isOpen reports whether a session still takes pictures.
func isOpen(s api.SessionState) bool {
	return s == api.SessionStateCreated || s == api.SessionStateCollecting
}

// Request returns the request for a person's session. It is the same on every try, as idempotency requires.
func Request(reference string) api.SessionRequest {
	return api.SessionRequest{Kind: api.SessionKindIdentity, SubjectRef: &reference,
		Consent: api.Consent{Channel: api.ConsentChannelBranch, TextVersion: "1", GivenAt: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}}
}

// Verify verifies a person in one call.
func Verify(ctx context.Context, c *client.Client, key string, wait time.Duration, r api.SessionRequest, document, selfie []byte) (*api.Session, error) {
	front, err1 := client.NewPicture(bytes.NewReader(document), int64(len(document)))
	face, err2 := client.NewPicture(bytes.NewReader(selfie), int64(len(selfie)))
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	return c.Verify(ctx, key, wait, client.Verification{Session: r, DocumentFront: front, Selfie: face})
}

// Upload uploads a picture.
func Upload(ctx context.Context, c *client.Client, session string, slot api.Slot, file []byte) (*api.Evidence, error) {
	p, err := client.NewPicture(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	return c.PutEvidence(ctx, session, slot, p)
}

// ErrOtherPicture means that a node serves other bytes than were uploaded.
var ErrOtherPicture = errors.New("the picture differs from the uploaded one")

// ComparePicture returns an error unless a session has the picture that was uploaded.
func ComparePicture(ctx context.Context, c *client.Client, session string, slot api.Slot, uploaded []byte) error {
	var got bytes.Buffer
	if _, err := c.Evidence(ctx, session, slot, api.PurposeReview, &got); err != nil {
		return err
	}
	if !bytes.Equal(got.Bytes(), uploaded) {
		return fmt.Errorf("%w: %s of %s has %d other bytes", ErrOtherPicture, slot, session, got.Len())
	}
	return nil
}

// List returns the state of every session of a tenant.
func List(ctx context.Context, c *client.Client) (map[string]api.SessionState, error) {
	states := map[string]api.SessionState{}
	for cursor := ""; ; {
		page, err := c.Sessions(ctx, cursor, pageSize)
		if err != nil {
			return nil, err
		}
		for _, s := range page.Sessions {
			states[s.Id] = s.State
		}
		if page.Next == nil {
			return states, nil
		}
		cursor = *page.Next
	}
}

// Status returns the HTTP status with which a node refused a request, or 0 if err is no refusal.
func Status(err error) int {
	if p := (*client.Problem)(nil); errors.As(err, &p) {
		return p.Status
	}
	return 0
}

// isBusy reports whether a status means that the queue is full, or that the node is sealed or has no leader.
func isBusy(status int) bool {
	return status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
}

// request returns the request of the session with a key. Like its pictures, it holds the canary.
func (c *checker) request(key string) api.SessionRequest { return Request(c.canary + " " + key) }

// picture returns a picture of the session with a key.
func (c *checker) picture(key string, slot api.Slot) []byte {
	file := c.Document
	if slot == api.SlotSelfie {
		file = c.Selfie
	}
	return withComment(file, fmt.Sprint(c.canary, " ", slot, " ", key))
}

// withComment adds a comment to a JPEG, so that no two have the same bytes.
func withComment(jpeg []byte, text string) []byte {
	// After SOI: COM, whose length counts itself (ISO/IEC 10918-1, B.2.4.5).
	segment := append([]byte{0xff, 0xfe}, binary.BigEndian.AppendUint16(nil, uint16(2+len(text)))...)
	return bytes.Join([][]byte{jpeg[:2], segment, []byte(text), jpeg[2:]}, nil)
}

// record makes one request, and adds it to the history. An error means that it was refused or that its outcome
// is unknown.
func (c *checker) record(op history.Op, do func() (history.Answer, error)) (history.Answer, error) {
	c.locked(func() {
		if c.dates[op.Session] == nil {
			c.dates[op.Session] = &sessionDates{requested: time.Now()}
		}
	})
	call := c.ops.Begin(op)
	a, err := do()
	switch outcome(op.Kind, err) {
	case history.OK:
		a.Missing = err != nil
		call.OK(a)
	case history.Failed:
		call.Failed(err)
	default:
		call.Unknown(err)
	}
	return a, err
}

// create creates the session with a key, or repeats its creation. The response shows it as it was created.
func (c *checker) create(ctx context.Context, n *client.Client, caller int, key string) (history.Answer, error) {
	return c.record(history.Op{Client: caller, Session: key, Kind: history.Create}, func() (history.Answer, error) {
		s, err := n.CreateSession(ctx, key, c.request(key))
		if err != nil {
			return history.Answer{}, err
		}
		c.checkDates(key, s)
		return history.Answer{ID: s.Id, Subject: s.Subject}, nil
	})
}

// read reads a session, and waits for its decision for at most wait.
func (c *checker) read(ctx context.Context, n *client.Client, caller int, key, id string, wait time.Duration) (history.Answer, error) {
	return c.record(history.Op{Client: caller, Session: key, Kind: history.Read}, func() (history.Answer, error) {
		s, err := n.Session(ctx, id, wait)
		if err == nil {
			c.checkDates(key, s)
		}
		return answer(s, err)
	})
}

// outcome classifies the result of a call. A conflict may be caused by an earlier try of the same call.
func outcome(k history.Kind, err error) history.Outcome {
	var dial *net.OpError
	switch status := Status(err); {
	case err == nil, status == http.StatusNotFound && k == history.Read:
		return history.OK
	case status != 0 && status < 500 && status != http.StatusConflict:
		return history.Failed
	case errors.As(err, &dial) && dial.Op == "dial":
		return history.Failed // nothing was sent
	}
	return history.Unknown
}

// answer converts a session to its form in the history.
func answer(s *api.Session, err error) (history.Answer, error) {
	if err != nil {
		return history.Answer{}, err
	}
	a := history.Answer{ID: s.Id, Subject: s.Subject, State: string(s.State), Failure: text(s.Failure), Evidence: map[string]string{}}
	for _, e := range s.Evidence {
		a.Evidence[string(e.Slot)] = e.Id
	}
	if s.Decision != nil {
		b, err := json.Marshal(s.Decision)
		if err != nil {
			return a, err
		}
		a.Decision = string(b)
	}
	return a, nil
}
