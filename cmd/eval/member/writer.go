package member

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// CommandSize is the size of a write, as in etcd's and Raft's own benchmarks.
const CommandSize = 1024

// Kind is what the commands do.
type Kind string

const (
	Records  Kind = "record an access"
	Evidence Kind = "add evidence"
)

// Writer builds and proposes commands as a node's services do.
type Writer struct {
	*Member
	Tenant, Client string
	subject        string       // the stored subject that records refer to
	Openings       map[Kind]int // padding that gives a command its size; for evidence, including its slot
}

// NewID returns a new ID of kind k for the current time.
func NewID(k id.Kind) string { return id.New(k, time.Now(), rand.Reader) }

// Bytes returns n random bytes, which are indistinguishable from sealed ones.
func Bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // it never fails
	return b
}

// Found founds a cluster with a tenant.
func (m *Member) Found(ctx context.Context) (*Writer, error) {
	w := &Writer{Member: m, Tenant: NewID(id.Tenant), Client: NewID(id.Client)}
	code := Bytes(sha256.Size)
	cluster := NewID(id.Cluster)
	for _, c := range []struct {
		of      command.Type
		payload proto.Message
		event   *command.Event
	}{
		{command.Type_FOUND, &command.Found{Cluster: cluster, Node: m.ID, SetupCode: code, Version: command.Version},
			&command.Event{Action: string(audit.ClusterFound), ObjectType: "cluster", ObjectId: cluster}},
		{command.Type_SETUP, &command.Setup{SetupCode: code,
			Tenant: &command.Tenant{Id: w.Tenant, Name: "Specimen Bank", Key: Bytes(80), CreatedNs: time.Now().UnixNano()},
			Admin: &command.Client{Id: w.Client, Tenant: w.Tenant, Name: "head office", Roles: []string{state.PlatformAdmin},
				Key: Bytes(sha256.Size), CreatedNs: time.Now().UnixNano()}},
			&command.Event{Action: string(audit.SetupComplete), ObjectType: "tenant", ObjectId: w.Tenant}},
	} {
		made, err := w.command(c.of, c.payload, c.event)
		if err != nil {
			return nil, err
		}
		made.Tenant = ""
		if err := w.Propose(ctx, made); err != nil {
			return nil, err
		}
	}
	return w, w.prepare(ctx)
}

// prepare stores a person, and sizes the commands.
func (w *Writer) prepare(ctx context.Context) error {
	session, subject := NewID(id.Session), NewID(id.Subject)
	c, err := w.create(session, subject)
	if err != nil {
		return err
	}
	if err := w.Propose(ctx, c); err != nil {
		return err
	}
	w.subject, w.Openings = subject, map[Kind]int{}
	for kind, next := range map[Kind]func() (*command.Command, error){
		Records:  w.Record,
		Evidence: func() (*command.Command, error) { return w.evidence(session, subject, "selfie") },
	} {
		if err := w.size(kind, next); err != nil {
			return err
		}
	}
	return nil
}

// size finds the length of the openings that pads a command to its size.
func (w *Writer) size(kind Kind, next func() (*command.Command, error)) error {
	for range 4 { // the padding has a length prefix, which itself may grow
		c, err := next()
		if err != nil {
			return err
		}
		b, err := command.Encode(c)
		if err != nil {
			return err
		}
		if len(b) == CommandSize {
			return nil
		}
		w.Openings[kind] += CommandSize - len(b)
	}
	return fmt.Errorf("the commands that %s cannot be made %d bytes long", kind, CommandSize)
}

// command fills in the envelope.
func (w *Writer) command(t command.Type, payload proto.Message, events ...*command.Event) (*command.Command, error) {
	c, err := command.New(t, payload)
	if err != nil {
		return nil, err
	}
	c.Id, c.Tenant, c.ProposedAtNs, c.Proposer = NewID(id.Command), w.Tenant, time.Now().UnixNano(), w.ID
	c.Actor = &command.Actor{Type: "client", Id: w.Client, Authn: "key"}
	for _, e := range events {
		e.Id, e.Result, e.RequestId = NewID(id.Event), string(audit.OK), NewID(id.Request)
	}
	c.Events = events
	return c, nil
}

// Propose commits a command. A refusal is an error.
func (w *Writer) Propose(ctx context.Context, c *command.Command) error {
	a, err := w.Node.Propose(ctx, c)
	if err == nil && a.Refusal != "" {
		err = fmt.Errorf("%v was refused: %s", c.Type, a.Refusal)
	}
	return err
}

func (w *Writer) create(session, subject string) (*command.Command, error) {
	now := time.Now()
	return w.command(command.Type_CREATE_SESSION, &command.CreateSession{
		Session: &command.Session{Id: session, Tenant: w.Tenant, Kind: "identity", CreatedBy: w.Client, CreatedNs: now.UnixNano(),
			ExpiresNs: now.Add(30 * time.Minute).UnixNano(), TtlNs: int64(30 * time.Minute),
			Consent: &command.Consent{TextVersion: "2026-03", GivenAtNs: now.UnixNano(), Channel: "branch"}},
		Subject: &command.Subject{Id: subject, Tenant: w.Tenant, Key: Bytes(80), CreatedNs: now.UnixNano()},
	}, &command.Event{Action: string(audit.SessionCreate), ObjectType: "session", ObjectId: session, Route: "POST /v1/sessions"})
}

// Record returns a command that records an access to evidence.
func (w *Writer) Record() (*command.Command, error) {
	return w.command(command.Type_RECORD, nil, &command.Event{Action: string(audit.AccessEvidence), ObjectType: "evidence", ObjectId: NewID(id.Evidence),
		ObjectSha256: Bytes(sha256.Size), Subject: w.subject, Reason: "review", Route: "GET /v1/sessions/{session}/evidence/{slot}",
		Openings: Bytes(w.Openings[Records])})
}

func (w *Writer) evidence(session, subject, slot string) (*command.Command, error) {
	blob, evidence := Bytes(sha256.Size), NewID(id.Evidence)
	return w.command(command.Type_ADD_EVIDENCE,
		&command.AddEvidence{Session: session, Evidence: &command.Evidence{Id: evidence, Slot: slot, Class: "image/jpeg",
			Blob: hex.EncodeToString(blob), Stored: 5 << 20, Size: 5<<20 - 4096, AddedNs: time.Now().UnixNano(), Request: Bytes(sha256.Size)}},
		&command.Event{Action: string(audit.SessionEvidenceAdd), ObjectType: "evidence", ObjectId: evidence, ObjectSha256: blob, Subject: subject,
			Route: "PUT /v1/sessions/{session}/evidence/{slot}", Openings: Bytes(max(0, w.Openings[Evidence]-len(slot)))})
}

// captures returns the number of pictures that a session accepts, by slot. With the command that creates the
// session, they make twenty.
func captures() map[string]int {
	all := map[string]int{}
	for _, s := range state.Slots() {
		if s.IsPicture() {
			all[s.Name] = int(s.Tries)
		}
	}
	return all
}

// Source returns a generator of one client's commands.
func (w *Writer) Source(kind Kind) func() (*command.Command, error) {
	if kind == Records {
		return w.Record
	}
	var session, subject string
	var slots []string // slots that are still free
	return func() (*command.Command, error) {
		if len(slots) == 0 {
			for slot, n := range captures() {
				for range n {
					slots = append(slots, slot)
				}
			}
			session, subject = NewID(id.Session), NewID(id.Subject)
			return w.create(session, subject)
		}
		slot := slots[0]
		slots = slots[1:]
		return w.evidence(session, subject, slot)
	}
}

// Sizes of a decision's sealed data. The JSON of the verification in make run has 4533 and 2817 bytes.
const (
	SummaryBytes = 4600
	DetailBytes  = 2900
)

// RunSession takes a session through creation, two pictures, submission and decision. It enrols no face,
// because a gallery decrypts every template and these random bytes would fail. The benchmarks of
// appliance/kyc/faces measure gallery loading.
func (w *Writer) RunSession(ctx context.Context) error {
	session, subject := NewID(id.Session), NewID(id.Subject)
	about := func(a audit.Action) *command.Event {
		return &command.Event{Action: string(a), ObjectType: "session", ObjectId: session, Subject: subject}
	}
	for _, next := range []func() (*command.Command, error){
		func() (*command.Command, error) { return w.create(session, subject) },
		func() (*command.Command, error) { return w.evidence(session, subject, "document_front") },
		func() (*command.Command, error) { return w.evidence(session, subject, "selfie") },
		func() (*command.Command, error) {
			return w.command(command.Type_SUBMIT, &command.Submit{Session: session, Node: w.ID}, about(audit.SessionSubmit))
		},
		func() (*command.Command, error) {
			return w.command(command.Type_COMPLETE, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved, Reasons: []string{"score"},
				Result: &command.Result{Session: session, Summary: Bytes(SummaryBytes), Detail: Bytes(DetailBytes), Rules: "default"}},
				about(audit.DecisionMake))
		},
	} {
		c, err := next()
		if err == nil {
			err = w.Propose(ctx, c)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Clients returns the numbers of concurrent writers to measure.
func Clients() []int { return []int{1, 16, 64} }
