package past

import (
	"context"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

const (
	// branches is the number of bank branches that call the node, each with its own client.
	branches = 64
	// returning is the percentage of persons who were verified before.
	returning = 40
	// rejected is the percentage of verifications that are rejected.
	rejected = 8
	// One in keepEvery verifications is remembered, to be searched for.
	keepEvery = 100
)

// Generator produces the events of verifications as package session does: with the same fields and lengths,
// in as many commands. It omits the openings of the commitments, which are stored under a person's key
// outside the log.
type Generator struct {
	acts   *proposal.Proposer
	source *rand.ChaCha8
	Random *rand.Rand
	begins time.Time

	Clients []string
	models  []string
	Policy  string
	Told    int64
	Kept    []Verified
}

// Verified is one verification that is searched for later.
type Verified struct {
	Session, Subject, Client string
	At                       time.Time
}

// NewGenerator returns a Generator that draws from source and proposes through acts, starting at the given
// time.
func NewGenerator(acts *proposal.Proposer, source *rand.ChaCha8, begins time.Time) *Generator {
	g := &Generator{acts: acts, source: source, Random: rand.New(source), begins: begins, Policy: "default/2 sha256:"}
	for range branches {
		g.Clients = append(g.Clients, g.acts.NewID(id.Client))
	}
	g.Policy += hex.EncodeToString(g.Bytes(32))
	for _, name := range []string{"face.detector", "face.mesh", "face.liveness", "face.visibility",
		"face.recogniser.a", "face.recogniser.b", "text.detector", "text.recogniser"} {
		g.models = append(g.models, name+"@"+hex.EncodeToString(g.Bytes(8)))
	}
	return g
}

// Bytes returns the next n bytes of the source.
func (g *Generator) Bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = g.source.Read(b) // it never fails
	return b
}

// person returns the ID of person n, which is always the same.
func (g *Generator) person(n int64) string {
	at := g.begins.Add(time.Duration(n) * time.Second)
	return id.New(id.Subject, at, rand.NewChaCha8([32]byte{byte(n), byte(n >> 8), byte(n >> 16), byte(n >> 24)}))
}

func (g *Generator) score(low, high float64) string {
	return strconv.FormatFloat(low+(high-low)*g.Random.Float64(), 'g', 6, 64)
}

// Record records a verification in a tenant's log. pass advances the clock by a number of events.
func (g *Generator) Record(ctx context.Context, tenant string, pass func(events int)) error {
	v := Verified{Session: g.acts.NewID(id.Session), Client: g.Clients[g.Random.IntN(len(g.Clients))], At: g.acts.Now()}
	n, fresh := g.Told, g.Random.IntN(100) >= returning
	if !fresh {
		n = g.Random.Int64N(g.Told + 1)
	}
	v.Subject = g.person(n)
	if g.Told%keepEvery == 0 {
		g.Kept = append(g.Kept, v)
	}
	g.Told++
	caller := access.Caller{Tenant: tenant, Client: v.Client, Authn: access.ByKey, Request: g.acts.NewID(id.Request), Route: "POST /v1/verifications"}
	node := access.Caller{Tenant: tenant}
	reader := caller
	reader.Request, reader.Route = g.acts.NewID(id.Request), "GET /v1/sessions/{session}/result"
	about := func(c access.Caller, action audit.Action, facts map[string]string) *command.Event {
		e := proposal.Event(c, action, "session", v.Session)
		e.Subject, e.Facts = v.Subject, facts
		return e
	}
	for _, c := range []struct {
		by     access.Caller
		events []*command.Event
	}{
		{caller, []*command.Event{about(caller, audit.SessionCreate, nil),
			about(caller, audit.ConsentRecord, map[string]string{"channel": "branch", "given_at": v.At.UTC().Format(time.RFC3339),
				"text_version": "2026-03"})}},
		{caller, []*command.Event{g.Evidence(caller, &v, "document_front")}},
		{caller, []*command.Event{g.Evidence(caller, &v, "selfie")}},
		{caller, []*command.Event{about(caller, audit.SessionSubmit, nil)}},
		{node, g.Decided(fresh, func(a audit.Action, facts map[string]string) *command.Event { return about(node, a, facts) })},
		{reader, []*command.Event{about(reader, audit.AccessResult, nil)}},
	} {
		if err := g.acts.Record(ctx, c.by, c.events...); err != nil {
			return err
		}
		pass(len(c.events))
	}
	return nil
}

// Evidence returns the event for an added picture.
func (g *Generator) Evidence(c access.Caller, v *Verified, slot string) *command.Event {
	e := proposal.Event(c, audit.SessionEvidenceAdd, "evidence", g.acts.NewID(id.Evidence))
	e.ObjectSha256, e.Subject = g.Bytes(32), v.Subject
	e.Facts = map[string]string{"session": v.Session, "slot": slot, "media_type": "image/jpeg"}
	return e
}

// Decided returns the events of the node's own work on a verification.
func (g *Generator) Decided(fresh bool, about func(audit.Action, map[string]string) *command.Event) []*command.Event {
	doc := about(audit.DocumentProcess, map[string]string{"type": "passport", "document.zone": "passed 1",
		"document.zone.valid": "passed 1", "document.zone.trusted": "passed " + g.score(0.9, 1),
		"document.dates": "passed 1", "document.unexpired": "passed 1", "document.portrait": "passed 1"})
	doc.Commitments = map[string][]byte{}
	for _, field := range []string{"birth", "expiry", "given_names", "issuer", "nationality", "number", "sex", "surname"} {
		doc.Commitments[field] = g.Bytes(32)
	}
	alike := g.score(0.5, 0.9)
	face := about(audit.FaceProcess, map[string]string{"face.match": "passed " + alike + " threshold 0.4516 fmr 3e-06",
		"face.possible_match": "passed " + alike + " threshold 0.3766 fmr 3e-06",
		"selfie.face":         "passed 1", "selfie.inter_eye_distance": "passed " + g.score(80, 200) + " threshold 16",
		"selfie.single_face": "passed 1 threshold 1"})
	face.Models = g.models
	live := g.score(0.8, 1)
	compared := "compared " + strconv.FormatInt(g.Told, 10) + " threshold 0.329008 fmr 0.01 fpir 0.01 engine exact found 0"
	made := about(audit.DecisionMake, map[string]string{"outcome": "approved", "score": g.score(80, 100)})
	if g.Random.IntN(100) < rejected {
		made.Facts = map[string]string{"outcome": "rejected", "reason_1": "match.other_person", "reason_2": "match.doubtful", "score": g.score(20, 80)}
	}
	made.PolicyVersion, made.Models = g.Policy, g.models
	all := []*command.Event{doc, face,
		about(audit.LivenessProcess, map[string]string{"selfie.liveness": "passed " + live + " threshold 0.5",
			"selfie.no_attack": "passed " + live + " threshold 0.3"}),
		about(audit.DuplicateSearch, map[string]string{"subjects": compared,
			"blocklist":   fmt.Sprintf("compared %d threshold 0.329008 fmr 0.01 fpir 0.01 engine exact found 0", branches),
			"face.unique": "passed 0 threshold 0", "face.not_listed": "passed 0 threshold 0"}),
		made}
	if fresh {
		enrolled := about(audit.TemplateEnrol, nil)
		enrolled.Models = []string{"gatehouse-default-1/a512+b192"}
		all = append(all, enrolled)
	}
	return all
}

// AnchorEvery is the interval of the state's ticks, as in a node.
const AnchorEvery = time.Minute
