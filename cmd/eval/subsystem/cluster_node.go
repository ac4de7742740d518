package subsystem

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/base/access"
	"gatehouse/cluster"
	ways "gatehouse/cluster/peer" // renamed, since peer means another store here
	"gatehouse/cluster/pki"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/id"
)

// nodeConfig is the configuration that a node reads from standard input. The first member founds the cluster.
type nodeConfig struct {
	Dir, Cluster, Node     string
	Key, Certificate, Root []byte // DER; the key in PKCS #8
	Members                members
}

// nodeAnnouncement is what a node prints once it serves.
type nodeAnnouncement struct {
	Address string // of its HTTP front end
}

// members is a fixed member list.
type members []nodeMember

type nodeMember struct {
	ID, Address string
	Key         [32]byte // its fingerprint
}

// Address returns a member's peer address.
func (all members) Address(node string) (string, error) {
	for _, m := range all {
		if m.ID == node {
			return m.Address, nil
		}
	}
	return "", ways.ErrUnknown
}

// Admit checks that a node is a member.
func (all members) Admit(node string, key [32]byte) error {
	for _, m := range all {
		if m.ID == node && m.Key == key {
			return nil
		}
	}
	return ways.ErrUnknown
}

// ServeNode runs one of our nodes until its input ends, in a process that Cluster starts. The node has the Raft
// log, the state, the peer port and an HTTP/1.1 front end, but not the rest of the product.
func ServeNode(ctx context.Context, in io.Reader, out io.Writer) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer runtime.KeepAlive(appliance.Ballast()) // as in the real program
	var order nodeConfig
	if err := json.NewDecoder(in).Decode(&order); err != nil || len(order.Members) == 0 {
		return fmt.Errorf("%w: no order on standard input: %v", figure.ErrUsage, err)
	}
	go func() { // the input ends when the parent process exits
		_, _ = io.Copy(io.Discard, in)
		cancel()
	}()
	n, err := order.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.port.Close(), n.Close()) }()
	w := &recorder{member: n.member}
	if order.first() {
		if err := w.found(ctx); err != nil {
			return err
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: front(w)}
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	if err := json.NewEncoder(out).Encode(nodeAnnouncement{l.Addr().String()}); err != nil {
		return errors.Join(err, server.Close())
	}
	select {
	case err := <-served:
		return err
	case <-n.ended: // a fatal error: the node must stop responding
		return server.Close()
	case <-ctx.Done():
		return server.Close()
	}
}

func (o *nodeConfig) first() bool { return o.Members[0].ID == o.Node }

func (o *nodeConfig) identity() (*ways.Identity, error) {
	key, err := pki.ParseKey(o.Key)
	if err != nil {
		return nil, err
	}
	cert, err := pki.Parse(o.Certificate)
	if err != nil {
		return nil, err
	}
	root, err := pki.Parse(o.Root)
	if err != nil {
		return nil, err
	}
	return &ways.Identity{Certificate: tls.Certificate{Certificate: [][]byte{cert.Raw, root.Raw}, PrivateKey: key, Leaf: cert},
		Authorities: []*x509.Certificate{root}}, nil
}

// listeningMember is a member with an open peer port.
type listeningMember struct {
	*member
	port *ways.Port
}

// open opens the member and its port.
func (o *nodeConfig) open(ctx context.Context) (_ *listeningMember, err error) {
	identity, err := o.identity()
	if err != nil {
		return nil, err
	}
	address, err := o.Members.Address(o.Node)
	if err != nil {
		return nil, err
	}
	if err := disk.MkdirAll(o.Dir); err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	port := ways.New(ways.Config{Listener: listener, Cluster: o.Cluster, Node: o.Node, Directory: o.Members, Log: log, Now: time.Now,
		Identity: func() (*ways.Identity, error) { return identity, nil }})
	go func() { _ = port.Run() }() // ends with the port
	defer func() {
		if err != nil {
			err = errors.Join(err, port.Close())
		}
	}()
	how := cluster.Join
	if o.first() {
		how = cluster.Bootstrap
	}
	m, err := openMember(ctx, o.Dir, cluster.Config{Cluster: "clu_a", ID: o.Node, Log: log, Port: port}, how)
	if err != nil {
		return nil, err
	}
	others := http.NewServeMux()
	m.Node.RegisterHandlers(others)
	port.Serve(ways.RPC, others)
	m.run(ctx)
	return &listeningMember{m, port}, nil
}

// The routes of a node's HTTP front end.
const (
	writePath  = "/writes"  // POST: writes the body
	eventsPath = "/events"  // GET: the tenant's number of events
	memberPath = "/members" // POST: adds the node whose ID is the body as a voter
	readyPath  = "/ready"   // GET: succeeds once the node has caught up with the leader
)

// front returns the handler that records each body as an event's opening, the data that is sealed for the
// event's subject. Writes must go to the founding node.
func front(w *recorder) http.Handler {
	m := http.NewServeMux()
	m.HandleFunc("POST "+writePath, jsonHandler(valueSize, func(q *http.Request, value []byte) (any, error) {
		return nil, w.record(q.Context(), value)
	}))
	m.HandleFunc("GET "+eventsPath, jsonHandler(0, func(*http.Request, []byte) (any, error) {
		h, err := w.State.Log(w.by.Tenant).Head()
		return h.Size, err
	}))
	m.HandleFunc("POST "+memberPath, jsonHandler(128, func(q *http.Request, id []byte) (any, error) {
		if err := w.Node.AddNonvoter(q.Context(), string(id)); err != nil {
			return nil, err
		}
		return nil, w.Node.Promote(q.Context(), string(id))
	}))
	m.HandleFunc("GET "+readyPath, jsonHandler(0, func(q *http.Request, _ []byte) (any, error) {
		return nil, w.Node.WaitReady(q.Context())
	}))
	return m
}

// jsonHandler returns a handler that reads at most limit bytes of the body, and writes do's result, if any,
// as JSON.
func jsonHandler(limit int64, do func(q *http.Request, body []byte) (any, error)) http.HandlerFunc {
	return func(a http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(a, q.Body, limit))
		if err != nil {
			http.Error(a, err.Error(), http.StatusBadRequest)
			return
		}
		v, err := do(q, body)
		switch {
		case errors.Is(err, cluster.ErrUnavailable):
			http.Error(a, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(a, err.Error(), http.StatusInternalServerError)
		case v == nil:
			a.WriteHeader(http.StatusNoContent)
		default:
			_ = json.NewEncoder(a).Encode(v) // the client may have disconnected
		}
	}
}

// recorder proposes the commands with which a node records an access to evidence.
type recorder struct {
	*member
	by      access.Caller
	subject string // the stored subject that the records refer to
}

// found founds a cluster with a tenant, and stores a person.
func (w *recorder) found(ctx context.Context) error {
	const keySize = 80 // nothing is sealed here, so random bytes stand for wrapped keys
	tenant, err := past.Found(ctx, w.acts, past.NewID(id.Cluster), func(string) ([]byte, error) { return past.Bytes(keySize), nil })
	if err != nil {
		return err
	}
	w.by, w.subject = tenant.Admin, past.NewID(id.Subject)
	return w.addSubject(ctx, w.by.Tenant, w.subject, past.Bytes(keySize))
}

// record commits an event with the given openings. A refusal is an error.
func (w *recorder) record(ctx context.Context, openings []byte) error {
	c, err := command.New(command.Type_RECORD, nil)
	if err != nil {
		return err
	}
	c.Id, c.Tenant, c.ProposedAtNs, c.Proposer = past.NewID(id.Command), w.by.Tenant, time.Now().UnixNano(), w.acts.Node
	c.Actor = &command.Actor{Type: "client", Id: w.by.Client, Authn: "key"}
	c.Events = []*command.Event{{Id: past.NewID(id.Event), Result: string(audit.OK), RequestId: past.NewID(id.Request),
		Action: string(audit.AccessEvidence), ObjectType: "evidence", ObjectId: past.NewID(id.Evidence), ObjectSha256: past.Bytes(sha256.Size),
		Subject: w.subject, Reason: "review", Route: "GET /v1/sessions/{session}/evidence/{slot}", Openings: openings}}
	a, err := w.Node.Propose(ctx, c)
	if err == nil && a.Refusal != "" {
		err = fmt.Errorf("the record was refused: %s", a.Refusal)
	}
	return err
}
