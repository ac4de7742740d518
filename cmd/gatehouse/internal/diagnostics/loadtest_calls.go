package diagnostics

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/gatehouse/internal/cli"
)

const (
	// loadTestClients is the number of API clients in a load test. Together they can use a tenant's whole
	// rate limit (see package rest).
	loadTestClients = 4
	// decisionTimeout is far longer than a full queue (32 verifications per worker) takes on any hardware.
	decisionTimeout = 5 * time.Minute
	// revokeTimeout bounds revoking the credentials at the end of the test.
	revokeTimeout = 10 * time.Second
)

// newLoadClients creates operator credentials and returns a client for each pair of credential and server.
// Calling end revokes the credentials.
func newLoadClients(ctx context.Context, c *cli.Call, servers []cli.Server) (callers []*client.Client, end func(), err error) {
	p, err := c.Node.LoadProfile()
	if err != nil {
		return nil, nil, err
	}
	admin, err := p.Client()
	if err != nil {
		return nil, nil, err
	}
	var made []string
	revoke := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTimeout)
		defer cancel()
		for _, id := range made {
			if _, err := admin.RevokeClient(ctx, id); err != nil {
				fmt.Fprintf(c.Err, "gatehouse: %s could not be revoked: %s; run 'gatehouse client revoke %s'\n", id, cli.OneLine(err.Error()), id)
			}
		}
	}
	defer func() {
		if err != nil {
			revoke()
		}
	}()
	for range loadTestClients {
		one, err := admin.CreateClient(ctx, "", api.ClientRequest{Name: "load test", Roles: []api.Role{api.RoleOperator}})
		if err != nil {
			return nil, nil, err
		}
		made = append(made, one.Client.Id)
		for _, s := range servers {
			caller, err := client.New(client.Config{Server: s.Address, CA: p.Config().CA, Key: cli.ValueOr(one.Key, ""), Once: true})
			if err != nil {
				return nil, nil, err
			}
			callers = append(callers, caller)
		}
	}
	return callers, revoke, nil
}

// loadGenerator sends a load test's verifications, cycling through the people and clients.
type loadGenerator struct {
	people  []testPerson
	callers []*client.Client
	n       atomic.Uint64
}

func (v *loadGenerator) verifyNext(ctx context.Context) loadtest.Outcome {
	n := v.n.Add(1)
	c, who := v.callers[n%uint64(len(v.callers))], n%uint64(len(v.people))
	ctx, cancel := context.WithTimeout(ctx, decisionTimeout)
	defer cancel()
	ref := fmt.Sprintf("load test %d", who+1)
	s := api.SessionRequest{Kind: api.SessionKindIdentity, SubjectRef: &ref,
		Consent: api.Consent{TextVersion: "load-test", GivenAt: time.Now().UTC().Truncate(time.Second), Channel: api.ConsentChannelBranch}}
	document, err := client.NewPicture(bytes.NewReader(v.people[who].document), int64(len(v.people[who].document)))
	if err != nil {
		return loadtest.Outcome{Kind: errorKind(err)}
	}
	selfie, err := client.NewPicture(bytes.NewReader(v.people[who].selfie), int64(len(v.people[who].selfie)))
	if err != nil {
		return loadtest.Outcome{Kind: errorKind(err)}
	}
	x, err := c.Verify(ctx, "", cli.MaxWait, client.Verification{Session: s, DocumentFront: document, Selfie: selfie})
	for err == nil && (x.State == api.SessionStateSubmitted || x.State == api.SessionStateProcessing) {
		x, err = c.Session(ctx, x.Id, cli.MaxWait)
	}
	if err != nil {
		return loadtest.Outcome{Kind: errorKind(err)}
	}
	return sessionOutcome(x)
}

// errorKind returns a short label by which the report groups errors.
func errorKind(err error) string {
	var p *client.Problem
	switch {
	case errors.As(err, &p) && fmt.Sprint(p.Status) == loadtest.Refused:
		return loadtest.Refused
	case errors.As(err, &p):
		return fmt.Sprintf("%d %s", p.Status, strings.TrimPrefix(p.Type, "urn:gatehouse:problem:"))
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("not decided within %s", decisionTimeout)
	case errors.Is(err, client.ErrUnreachable), errors.Is(err, client.ErrUntrusted), errors.Is(err, client.ErrAnswer):
		return "the node could not be reached"
	}
	return "the request could not be sent"
}

func sessionOutcome(x *api.Session) loadtest.Outcome {
	if x.Decision == nil {
		kind := string(x.State)
		for _, r := range cli.ValueOr(x.Retakes, nil) {
			kind += " " + r.Code
		}
		return loadtest.Outcome{Kind: kind}
	}
	took := func(stages ...string) (sum time.Duration) {
		for _, s := range stages {
			sum += time.Duration(x.Decision.TimingsMs[s] * float64(time.Millisecond))
		}
		return sum
	}
	return loadtest.Outcome{Document: took("decode_document", "document", "portrait"),
		Face: took("decode_selfie", "face", "quality", "liveness"), Work: took("total")}
}
