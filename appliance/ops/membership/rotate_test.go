package membership_test

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// rotation returns a node's view of the CA rotation.
func (n *node) rotation(t testing.TB) *membership.CARotation {
	t.Helper()
	r := n.overview(t).Rotation
	if r == nil {
		t.Fatal("there is no authority")
	}
	return r
}

// in waits until all running nodes see a phase, and returns the leader's view.
func (h *house) in(t testing.TB, phase membership.RotationPhase) *membership.CARotation {
	t.Helper()
	testwait.For(t, string(phase), func() bool {
		return !slices.ContainsFunc(h.nodes, func(n *node) bool {
			// A node drops the earlier CA shortly after it has applied the last step.
			return n.end != nil && (n.rotation(t).Phase != phase || phase == membership.Settled && len(n.directory.TrustedCAs()) > 1)
		})
	})
	return h.lead(t).rotation(t)
}

// authority returns the active CA with its key.
func (n *node) authority(t testing.TB) *pki.Authority {
	t.Helper()
	var row *command.Authority
	must(t, n.state.View(func(v *state.View) (err error) { row, err = v.CA(); return err }))
	a, err := membership.OpenLatestCA(n.keys, row)
	must(t, err)
	return a
}

// certifiedBy returns the CA of the certificate that a node presents to a peer.
func certifiedBy(t testing.TB, from, of *node) string {
	t.Helper()
	c, err := from.port.Dial(t.Context(), of.id, peer.RPC)
	must(t, err)
	defer c.Close()
	shown := c.Conn.(*tls.Conn).ConnectionState().PeerCertificates
	must(t, shown[0].CheckSignatureFrom(shown[1]))
	return fmt.Sprintf("%x", sha256.Sum256(shown[1].Raw))
}

// lets reports whether a node admits a peer whose key is certified by the given CA.
func lets(t testing.TB, to, who *node, by *pki.Authority) bool {
	t.Helper()
	request, err := who.identity.CertificateRequest()
	must(t, err)
	key, err := who.identity.Key()
	must(t, err)
	cert, err := by.Issue(request, who.house.cluster, who.id, who.house.now(), rand.Reader)
	must(t, err)
	raw, err := net.Dial("tcp", to.address)
	must(t, err)
	defer raw.Close()
	must(t, raw.SetDeadline(time.Now().Add(testwait.Timeout)))
	c := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{string(peer.RPC)},
		Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}}})
	must(t, c.Handshake()) // in TLS 1.3 the refusal comes after it
	_, err = fmt.Fprintf(c, "GET /member/status HTTP/1.1\r\nHost: a\r\n\r\n")
	if err == nil {
		_, err = c.Read(make([]byte, 1))
	}
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		t.Fatal("neither let in nor refused")
	}
	return err == nil
}

// steps returns the rotation steps in the audit log.
func (n *node) steps(t testing.TB) (all []string) {
	t.Helper()
	log := n.state.Log(audit.System)
	head, err := log.Head()
	must(t, err)
	for seq := range int64(head.Size) {
		b, err := log.Leaf(seq)
		must(t, err)
		l, err := audit.DecodeLeaf(b)
		must(t, err)
		if l.Object.Type == "authority" && l.Action == audit.KeyRotate {
			all = append(all, fmt.Sprint(l.Data["step"], " ", l.Object.SHA256))
		}
	}
	return all
}

// With all nodes up, a CA rotation started on any node takes a few polls and fails no proposal. Afterwards,
// the old CA's certificates are rejected.
func TestAuthorityIsRotated(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := three(t)
	first := h.nodes[0].authority(t)
	before := h.in(t, membership.Settled).Authority
	if want := fmt.Sprintf("%x", sha256.Sum256(first.Certificate.Raw)); before != want {
		t.Errorf("%s is active, want %s", before, want)
	}
	writing := make(chan error)
	stop := make(chan struct{})
	go func() {
		for {
			select {
			case <-stop:
				writing <- nil
				return
			default:
			}
			if err := h.nodes[1].acts.Record(t.Context(), access.Caller{}, &command.Event{Action: string(audit.AuditAnchor), Result: "ok"}); err != nil {
				writing <- err
				return
			}
		}
	}()
	must(t, h.others(t)[0].RotateCA(t.Context(), access.Caller{}))
	must(t, h.others(t)[1].RotateCA(t.Context(), access.Caller{})) // no second rotation starts while one is running
	testwait.For(t, "another authority is active and trusted alone", func() bool {
		return !slices.ContainsFunc(h.nodes, func(n *node) bool {
			r := n.rotation(t)
			return r.Phase != membership.Settled || r.Authority == before
		})
	})
	close(stop)
	if err := <-writing; err != nil {
		t.Errorf("a write while the authority is rotated: %v", err)
	}
	now := h.in(t, membership.Settled).Authority
	for i, n := range h.nodes {
		if by := certifiedBy(t, h.nodes[(i+1)%3], n); by != now {
			t.Errorf("%s shows a certificate of %s, want %s", n.name, by, now)
		}
		other := h.nodes[(i+1)%3]
		if lets(t, n, other, first) {
			t.Errorf("%s lets %s in with a certificate of the earlier authority", n.name, other.name)
		}
		if !lets(t, n, other, n.authority(t)) {
			t.Errorf("%s does not let %s in with a certificate of the new authority", n.name, other.name)
		}
		o := n.overview(t)
		assert.True(t, o.Quorum, "%s: Quorum", n.name)
		assert.Empty(t, o.Problems(nil), "%s: problems", n.name)
	}
	if got, want := h.nodes[0].steps(t), []string{"trust " + now, "switch " + now, "drop " + before}; !slices.Equal(got, want) {
		t.Errorf("the log has %v, want %v", got, want)
	}
	// The trusted CAs survive a restart, and a second rotation works like the first.
	n := h.others(t)[0]
	n.stop()
	n.open(t, cluster.Restart)
	n.run()
	must(t, n.raft.WaitReady(t.Context()))
	must(t, n.RotateCA(t.Context(), access.Caller{}))
	testwait.For(t, "a third one is active", func() bool {
		r := n.rotation(t)
		return r.Phase == membership.Settled && r.Authority != now
	})
}

// waiting fails the test unless the rotation waits for exactly want.
func waiting(t testing.TB, n *node, want ...membership.RotationBlocker) {
	t.Helper()
	testwait.For(t, fmt.Sprintf("%s: the rotation waits for %v", n.name, want), func() bool {
		return slices.Equal(n.rotation(t).Waits, want)
	})
}

// nameless adds a member that is admitted but never starts.
func (n *node) nameless(t testing.TB) string {
	t.Helper()
	all := n.directory.All()
	i := slices.IndexFunc(all, func(m membership.Member) bool { return m.Name == "" && !m.Removed })
	if i < 0 {
		t.Fatal("all have names")
	}
	return all[i].Node
}

// A node that is down blocks each step, as the status reports, and can return at any step with its old files.
// Nodes can join at any step, and a new leader resumes the rotation.
func TestRotationWaitsForEveryNode(t *testing.T) {
	t.Parallel()
	h := three(t)
	leader, b, c := h.lead(t), h.others(t)[0], h.others(t)[1]
	first := leader.authority(t)
	before := leader.rotation(t).Authority
	early, late := leader.invited(t, ""), leader.invited(t, "") // before it begins

	c.stop()
	testwait.For(t, "it is missed", func() bool { return !leader.IsUp(c.id) && !b.IsUp(c.id) })
	must(t, b.RotateCA(t.Context(), access.Caller{}))
	away := membership.RotationBlocker{Node: c.id, Away: true, Why: "does not answer"}
	for _, n := range []*node{leader, b} {
		waiting(t, n, away)
		r := n.rotation(t)
		assert.Equal(t, membership.Introducing, r.Phase, "%s: Phase", n.name)
		assert.Equal(t, before, r.Authority, "%s: Authority", n.name)
		advice := n.advice(t)
		assert.Contains(t, advice, c.name+" does not answer. The rotation of the cluster's authority waits for it", n.name)
	}
	next := leader.authority(t) // the latest
	for _, by := range []*pki.Authority{first, next} {
		if !lets(t, leader, b, by) || !lets(t, b, leader, by) {
			t.Error("one of two that are trusted is refused")
		}
	}
	if _, err := membership.Join(t.Context(), early, h.applicant(t, "").JoinRequest); err != nil {
		t.Errorf("an invitation of before: %v", err)
	}
	must(t, leader.Remove(t.Context(), access.Caller{}, leader.nameless(t), false))
	d := h.join(t, "d", "")
	waiting(t, leader, away)
	held := leader.invited(t, "") // and used later

	// It is back and trusts the next CA, but does not renew its certificate yet.
	c.open(t, cluster.Restart)
	r := h.in(t, membership.Renewing)
	if r.Authority == before {
		t.Error("the earlier one is still active")
	}
	uncertified := membership.RotationBlocker{Node: c.id, Why: "has no certificate from the new authority yet"}
	for _, n := range []*node{leader, b, d} {
		waiting(t, n, uncertified)
		if by := certifiedBy(t, c, n); by != r.Authority {
			t.Errorf("%s shows a certificate of %s, want %s", n.name, by, r.Authority)
		}
	}
	if by := certifiedBy(t, b, c); by != before {
		t.Errorf("%s shows a certificate of %s, want %s", c.name, by, before)
	}
	// Restart with a certificate from the old CA.
	c.stop()
	c.open(t, cluster.Restart)
	must(t, c.raft.WaitReady(t.Context()))
	h.join(t, "e", "")
	must(t, leader.raft.TransferLeadership(t.Context(), b.id))
	testwait.For(t, "another leader", b.raft.IsLeader)
	waiting(t, b, uncertified)
	c.run()
	r = h.in(t, membership.Settled)
	assert.NotEqual(t, before, r.Authority, "Authority")
	assert.Empty(t, r.Waits, "Waits")
	if _, err := membership.Join(t.Context(), held, h.applicant(t, "").JoinRequest); err != nil {
		t.Errorf("an invitation from the middle of it: %v", err)
	}
	if _, err := membership.Join(t.Context(), late, h.applicant(t, "").JoinRequest); !errors.Is(err, membership.ErrUnreachable) ||
		!strings.Contains(err.Error(), "the authority has been rotated since") {
		t.Errorf("an invitation that knows the earlier one alone: %v", err)
	}
	if lets(t, b, leader, first) || lets(t, d, b, first) || lets(t, c, b, first) {
		t.Error("the earlier authority lets somebody in")
	}
	if got, want := b.steps(t), []string{"trust " + r.Authority, "switch " + r.Authority, "drop " + before}; !slices.Equal(got, want) {
		t.Errorf("the log has %v, want %v", got, want)
	}
}

// A sealed leader cannot issue certificates, and does not start to.
func TestRotationWaitsForASealedLeader(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	b := h.join(t, "b", "")
	testwait.For(t, "both answer", func() bool { return a.IsUp(b.id) && b.IsUp(a.id) })
	before := a.rotation(t).Authority
	a.keys.Seal()
	if err := a.RotateCA(t.Context(), access.Caller{}); !errors.Is(err, keys.ErrSealed) {
		t.Errorf("begun by a sealed node: %v", err)
	}
	must(t, b.RotateCA(t.Context(), access.Caller{}))
	waiting(t, a, membership.RotationBlocker{Node: a.id, Why: "is the leader but sealed, so it cannot issue certificates"})
	waiting(t, b, membership.RotationBlocker{Node: a.id, Why: "is the leader but sealed, so it cannot issue certificates"})
	must(t, a.keys.UnsealFile())
	testwait.For(t, "another authority", func() bool {
		r := a.rotation(t)
		return r.Phase == membership.Settled && r.Authority != before
	})
}

// A step is complete only once it is on disk. Otherwise a restarted node and its peers would reject each
// other.
func TestRotationWaitsForTheDisk(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	before := a.rotation(t).Authority
	path := filepath.Join(a.dir, "peer")
	must(t, os.Rename(path, path+".away"))
	must(t, os.WriteFile(path, nil, 0o600)) // nothing can be written in it
	must(t, a.RotateCA(t.Context(), access.Caller{}))
	waiting(t, a, membership.RotationBlocker{Node: a.id, Why: "does not know the new authority yet"})
	if by := certifiedBy(t, a, a); by != before {
		t.Errorf("certified by %s, want %s", by, before)
	}
	a.afterPolls(t, 2)
	assert.Equal(t, membership.Introducing, a.rotation(t).Phase, "Phase")
	must(t, os.Remove(path))
	must(t, os.Rename(path+".away", path))
	testwait.For(t, "another authority", func() bool {
		r := a.rotation(t)
		return r.Phase == membership.Settled && r.Authority != before
	})
	identity, err := membership.OpenIdentity(path)
	must(t, err)
	if by := identity.Issuer(); by != a.rotation(t).Authority {
		t.Errorf("on the disk is a certificate of %s", by)
	}
}

// The latest trusted CAs survive a restart, and older updates are ignored.
func TestTrustIsKept(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var all []*x509.Certificate
	var names []string
	for range 3 {
		a, err := pki.NewAuthority("clu_a", time.Now(), rand.Reader)
		must(t, err)
		all = append(all, a.Certificate)
		names = append(names, fmt.Sprintf("%x", sha256.Sum256(a.Certificate.Raw)))
	}
	who := []membership.Member{{Node: "nod_a", Address: "a:1"}}
	for i, step := range []struct {
		index uint64
		told  [][]byte
		want  []string
	}{
		{5, nil, nil}, // from a release with a single CA
		{5, [][]byte{all[0].Raw}, names[:1]},
		{7, [][]byte{all[0].Raw, all[1].Raw}, names[:2]},
		{6, [][]byte{all[0].Raw}, names[:2]}, // older
		{9, [][]byte{all[1].Raw}, names[1:2]},
	} {
		d, err := membership.OpenDirectory(dir, nil)
		must(t, err)
		must(t, d.Set(step.index, who, step.told))
		again, err := membership.OpenDirectory(dir, nil)
		must(t, err)
		for _, d := range []*membership.Directory{d, again} {
			if got := d.TrustedCAs(); !slices.Equal(got, step.want) {
				t.Errorf("step %d: trusts %v, want %v", i, got, step.want)
			}
		}
	}
	d, err := membership.OpenDirectory(dir, nil)
	must(t, err)
	assert.ErrorIs(t, d.Set(10, who, [][]byte{[]byte("no certificate")}), pki.ErrCertificate)
}
