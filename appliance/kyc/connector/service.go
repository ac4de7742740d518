// Package connector asks services inside the bank, such as a registry or a certified liveness check, about a customer,
// and turns each answer into a signal.
//
// A signal must pass only if the service has said so: whatever else happens makes it unavailable. Connectors are
// defined in the tenant's settings (package policy), and their secrets are kept in the tenant's row.
package connector

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// tries is from the product's requirements.
	tries = 3
	// defaultPause lets a load balancer notice a dead instance, while a customer is waiting.
	defaultPause = 500 * time.Millisecond
)

// Config configures a Service.
type Config struct {
	Store  *records.Store
	Sender egress.Sender
	// IsCopy reports whether the cluster came from a trial restore. A copy must not ask production's services.
	IsCopy func() bool
	// Pause is the time between two tries; 0 means defaultPause.
	Pause time.Duration
}

// Service asks connectors and manages their secrets. It is safe for concurrent use.
type Service struct {
	Config
	health       healthLog
	withPictures sync.Map // by tenant; see admit
}

// New returns a Service.
func New(c Config) *Service {
	c.Pause = cmp.Or(c.Pause, defaultPause)
	return &Service{Config: c, health: healthLog{streaks: map[connectorKey]Streak{}}}
}

// Ask asks all connectors at once about a session, and returns the signals of each. who is nil if no name was read. An error
// means that this node cannot ask now; it is never the fault of a service.
func (s *Service) Ask(ctx context.Context, c access.Caller, session *command.Session, all []Definition, who Person,
	from PictureSource) ([]engine.Signal, error) {
	var pictures []sentPicture
	if slices.ContainsFunc(all, Definition.ReceivesPictures) && c.Test != state.LoadTestTenant {
		leave, err := s.admit(ctx, c.Tenant)
		if err != nil {
			return nil, err
		}
		defer leave()
		if pictures, err = encodePictures(ctx, all, from); err != nil {
			return nil, err
		}
	}
	signals, errs := make([][]engine.Signal, len(all)), make([]error, len(all))
	var asking sync.WaitGroup
	for i, d := range all {
		asking.Go(func() {
			r := newRequest(c, d, session, who, pictures)
			a, err := s.askOne(ctx, c, session, d, r, who != nil)
			a.Name = ruleset.ConnectorPrefix + d.Name
			signals[i], errs[i] = append([]engine.Signal{a.Signal}, a.registrySignals(r)...), err
		})
	}
	asking.Wait()
	return slices.Concat(signals...), cmp.Or(errs...)
}

func unavailable(note string) answer {
	return answer{Signal: engine.Signal{Status: engine.Unavailable, Note: plainText(note)}}
}

// askOne records the disclosure in the audit log, and only then asks the service.
func (s *Service) askOne(ctx context.Context, c access.Caller, session *command.Session, d Definition, r request, hasName bool) (answer, error) {
	secrets, err := s.secrets(c.Tenant, d.Name)
	switch {
	case err != nil:
		return answer{}, err
	case !hasName && !d.ReceivesPictures():
		return unavailable(ruleset.NoName), nil
	case c.Test == state.LoadTestTenant:
		return unavailable("a load test asks no connector"), nil
	case d.ReceivesPictures() && len(r.Pictures) == 0:
		return unavailable("the session has none of the pictures that the connector receives"), nil
	case s.IsCopy():
		return unavailable("a copy from a trial restore asks no connector"), nil
	case len(secrets) == 0:
		err := fmt.Errorf("the connector has no secret: create one with 'gatehouse connector secret %s'", d.Name)
		s.recordHealth(c, d, err)
		return unavailable(err.Error()), nil
	}
	e := proposal.Event(c, audit.ConnectorQuery, "session", session.Id)
	e.Facts = map[string]string{"connector": d.Name, "host": d.Host(), "fields": strings.Join(r.names(d), " ")}
	if err := s.Store.AuditAccess(ctx, c, session.Subject, e); err != nil {
		return answer{}, err
	}
	message, start := fmt.Sprintf("%s_%d_%s", session.Id, session.Attempt, d.Name), time.Now()
	signal, err := s.post(ctx, d, secrets, message, r)
	for try := 1; try < tries && err != nil && task.Sleep(ctx, s.Pause) == nil; try++ {
		signal, err = s.post(ctx, d, secrets, message, r)
	}
	if ctx.Err() != nil { // the node stops, and the session is verified again
		return answer{}, ctx.Err()
	}
	if s.recordHealth(c, d, err); err != nil {
		signal = unavailable(fmt.Sprintf("no answer in %d tries: %v", tries, err))
	}
	signal.Milliseconds = float64(time.Since(start).Milliseconds())
	return signal, nil
}

// newRequest returns what a connector receives of a session, which is nil for a test.
func newRequest(c access.Caller, d Definition, session *command.Session, who Person, pictures []sentPicture) request {
	r := request{
		Type: requestType, Connector: d.Name, Tenant: c.Tenant, Session: session.GetId(),
		Test: c.Test != "" || session == nil, Person: who.only(d.Send),
	}
	if d.ReceivesPictures() {
		r.Kind = cmp.Or(session.GetKind(), state.KindIdentity)
		r.Pictures = slices.DeleteFunc(slices.Clone(pictures), func(p sentPicture) bool { return !slices.Contains(d.Send, p.Name) })
	}
	return r
}

// names returns the connector's fields, and the name of each picture that the request has.
func (r request) names(d Definition) []string {
	names := slices.DeleteFunc(slices.Clone(d.Send), func(name string) bool { return slices.Contains(Pictures(), name) })
	for _, p := range r.Pictures {
		names = append(names, p.Name)
	}
	return names
}

// post makes one try.
func (s *Service) post(ctx context.Context, d Definition, secrets []string, message string, r request) (answer, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return answer{}, err
	}
	var reply []byte
	m := egress.Message{URL: d.URL, Peer: "service", ID: message, At: s.Store.Now(), Secrets: secrets, Body: body, Timeout: d.timeout()}
	if _, err := s.Sender.Post(ctx, m, func(from io.Reader) (err error) {
		reply, err = io.ReadAll(io.LimitReader(from, maxAnswer+1))
		return err
	}); err != nil {
		return answer{}, err
	}
	signal, err := parseAnswer(reply)
	if err != nil {
		return answer{}, fmt.Errorf("the answer cannot be read: %w", err)
	}
	return signal, nil
}

// TestResult is the result of one try with a person who is no customer.
type TestResult struct {
	Sent    Person
	Signal  engine.Signal
	Failure error // nil if the service answered
}

// Test makes one try from this node, marked as a test. It asks about an invented person, whose fields are replaced by
// those in typed. d need not be active.
func (s *Service) Test(ctx context.Context, c access.Caller, d Definition, typed Person, idem *proposal.Idempotency) (*TestResult, error) {
	who := specimen()
	for field, value := range typed {
		if !slices.Contains(Fields(), field) || len(value) > maxText {
			return nil, problem.New(problem.BadValue, "person takes %s, each of at most %d bytes; %.40q does not fit",
				strings.Join(Fields(), ", "), maxText, field).WithField("person")
		}
		who[field] = value
	}
	secrets, err := s.secrets(c.Tenant, d.Name)
	if err != nil {
		return nil, err
	}
	if len(secrets) == 0 {
		return nil, proposal.Refusal(state.NoConnector)
	}
	e := proposal.Event(c, audit.ConnectorTest, "connector", d.Name)
	e.Facts = map[string]string{"host": d.Host(), "typed": strconv.Itoa(len(typed))}
	if err := s.Store.RecordIdempotent(ctx, c, idem, e); err != nil {
		return nil, err
	}
	pictures, err := encodePictures(ctx, []Definition{d}, blankPicture)
	if err != nil {
		return nil, err
	}
	r := newRequest(c, d, nil, who, pictures)
	t, start := &TestResult{Sent: who.only(d.Send)}, time.Now()
	for _, p := range pictures {
		t.Sent[p.Name] = "a black picture"
	}
	a, err := s.post(ctx, d, secrets, s.Store.NewID(id.Event), r)
	a.Note = strings.TrimSpace(a.describeVerdicts() + a.Note)
	t.Signal, t.Failure = a.Signal, err
	if errors.Is(t.Failure, context.Canceled) {
		return nil, t.Failure
	}
	if t.Failure != nil {
		t.Signal.Status = engine.Unavailable
	}
	t.Signal.Name, t.Signal.Milliseconds = ruleset.ConnectorPrefix+d.Name, float64(time.Since(start).Milliseconds())
	return t, nil
}
