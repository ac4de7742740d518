package rig

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/process"
)

// Patience is the timeout for a node's start or catch-up: twenty times the goal for a million sessions.
const Patience = 10 * time.Minute

// Credentials holds the keys of a node that was set up.
type Credentials struct {
	Tenant, Client string
	Key            string // of that client, which verifies and reads the metrics
	AdminKey       string
}

// Node is the built program, running as a node that is set up and ready.
type Node struct {
	*process.Node
	Who           Credentials
	Admin, Branch *client.Client // call with the two keys
	Certificate   []byte
	ReadyAfter    time.Duration // from exec until /readyz

	program process.Program
}

// StartNode starts the program on a data directory, and waits until it is ready. It sets a new node up; one that has
// run before needs its credentials.
func StartNode(ctx context.Context, program, data string, who Credentials, flags ...string) (_ *Node, err error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	n := &Node{Who: who, program: process.Program{Binary: program, Data: data, Flags: flags}}
	if n.Node, err = n.program.Begin(); err != nil {
		return nil, err
	}
	if err := n.connect(ctx); err != nil {
		n.Kill()
		return nil, err
	}
	return n, nil
}

// Restart stops the node, and starts it again at the same address, so that its clients and profiles stay valid.
func (n *Node) Restart(ctx context.Context) (err error) {
	if err := n.StopWithin(Patience); err != nil {
		return err
	}
	n.program.Listen = strings.TrimPrefix(n.Address, "https://")
	again, err := n.program.Begin()
	if err != nil {
		return err
	}
	n.Node = again
	return n.connect(ctx)
}

func (n *Node) connect(ctx context.Context) (err error) {
	if err = n.Serves(ctx); err == nil && n.SetupCode != "" {
		n.Who.AdminKey, err = n.SetUp(ctx)
	}
	if err == nil {
		err = n.Ready(ctx)
	}
	if err != nil {
		return err
	}
	n.ReadyAfter = time.Since(n.Began)
	if n.Certificate, err = os.ReadFile(n.CA); err != nil {
		return err
	}
	if n.Admin, err = n.Client(n.Who.AdminKey); err != nil {
		return err
	}
	if n.SetupCode != "" {
		made, err := process.CreateClient(ctx, n.Admin, "branch", api.RoleOperator, api.RoleMonitor, api.RoleTenantAdmin)
		if err != nil {
			return err
		}
		n.Who.Tenant, n.Who.Client, n.Who.Key = made.Tenant, made.Client.Id, *made.Key
	}
	n.Branch, err = n.Client(n.Who.Key)
	return err
}

// WithNewNode calls do with a node on a new data directory, which it removes afterwards. The node must stop cleanly.
func WithNewNode(ctx context.Context, r *figure.Report, program string, do func(*Node) error, flags ...string) error {
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) // a load test leaves gigabytes
	n, err := StartNode(ctx, program, filepath.Join(dir, "data"), Credentials{}, flags...)
	if err != nil {
		return err
	}
	defer func() { n.Kill() }() // it may be restarted
	if err := do(n); err != nil {
		return err
	}
	return n.Stop()
}

// Dir returns the folder that holds the data directory, for further files of the run.
func (n *Node) Dir() string { return filepath.Dir(n.program.Data) }

// Transport returns a transport with its own connection, for requests that package client does not make.
func (n *Node) Transport() *http.Transport {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(n.Certificate)
	return &http.Transport{TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}, ForceAttemptHTTP2: true, DisableCompression: true}
}

// Get reads a route with an API key.
func (n *Node) Get(ctx context.Context, key, path string) ([]byte, error) {
	c := &http.Client{Transport: n.Transport(), Timeout: time.Minute}
	defer c.CloseIdleConnections()
	return Fetch(ctx, c, http.MethodGet, n.Address+path, http.Header{"Authorization": {"Bearer " + key}, "Gatehouse-Version": {"3"}}, nil)
}

// Fetch makes a request, which must get a status from 200 to 299, and returns the answer's body.
func Fetch(ctx context.Context, c *http.Client, method, url string, header http.Header, body io.Reader) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, header)
	answer, err := c.Do(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	b, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode/100 != 2 {
		err = fmt.Errorf("%s answered %s: %.1000s", r.URL.Path, answer.Status, bytes.TrimSpace(b))
	}
	return b, err
}

// Samples returns the node's metrics, keyed by name and labels as printed.
func (n *Node) Samples(ctx context.Context) (map[string]float64, error) {
	b, err := n.Get(ctx, n.Who.Key, "/metrics")
	if err != nil {
		return nil, err
	}
	return client.ParseSamples(b)
}

// DecisionWait is the longest that the API lets a caller wait for a decision.
const DecisionWait = 30 * time.Second

// Verify sends a document and a selfie in one call, and waits for the decision. A face that is verified again for the
// same person is not found as a duplicate.
func (n *Node) Verify(ctx context.Context, person string, in measurement.Evidence) (*api.Session, error) {
	document, err1 := client.NewPicture(bytes.NewReader(in.Document), int64(len(in.Document)))
	selfie, err2 := client.NewPicture(bytes.NewReader(in.Selfie), int64(len(in.Selfie)))
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	session := SessionRequest()
	session.SubjectRef = &person
	v := client.Verification{Session: session, DocumentFront: document, Selfie: selfie}
	if in.DocumentBack != nil {
		var err error
		if v.DocumentBack, err = client.NewPicture(bytes.NewReader(in.DocumentBack), int64(len(in.DocumentBack))); err != nil {
			return nil, err
		}
	}
	return n.Branch.Verify(ctx, "", DecisionWait, v)
}

// Cost returns the CPU milliseconds that the node and its decoders use while f runs.
func (n *Node) Cost(f func() error) (float64, error) {
	before, err1 := n.CPUWithChildren()
	err2 := f()
	after, err3 := n.CPUWithChildren()
	return Milliseconds(after - before), errors.Join(err1, err2, err3)
}

// SessionRequest returns the request for a new person's session.
func SessionRequest() api.SessionRequest {
	return api.SessionRequest{Kind: api.SessionKindIdentity,
		Consent: api.Consent{TextVersion: "2026-03", GivenAt: time.Now().UTC().Truncate(time.Second), Channel: api.ConsentChannelBranch}}
}
