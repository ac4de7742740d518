package membership_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/testport"
	"gatehouse/store/testwait"
)

// A node that restarts at a new address announces it, since the leader cannot reach the old one.
func TestAnotherAddress(t *testing.T) {
	t.Parallel()
	h := three(t)
	n := h.others(t)[0]
	before := n.address
	n.stop()
	n.address = testport.Reserve(t)
	n.open(t, cluster.Restart)
	n.run()
	testwait.For(t, "all know the new address and reach it", func() bool {
		for _, o := range h.nodes {
			a, err := o.directory.Address(n.id)
			if err != nil || a != n.address || !o.IsUp(n.id) {
				return false
			}
		}
		return true
	})
	must(t, n.raft.WaitReady(t.Context()))
	must(t, n.Announce(t.Context())) // nothing left to announce
	if n.address == before {
		t.Error("the same address")
	}
	// It cannot take another node's address.
	leader := h.lead(t)
	if err := leader.SetAddress(t.Context(), access.Caller{}, n.id, leader.address); err == nil {
		t.Error("two nodes have one address")
	}
}

// notAfter returns the expiry of the certificate that a node presents to a peer.
func notAfter(t *testing.T, from, of *node) time.Time {
	t.Helper()
	c, err := from.port.Dial(t.Context(), of.id, peer.RPC)
	must(t, err)
	defer c.Close()
	return c.Conn.(*tls.Conn).ConnectionState().PeerCertificates[0].NotAfter
}

// A running node renews its certificate after two thirds of its lifetime.
func TestCertificateIsRenewed(t *testing.T) {
	t.Parallel()
	h := three(t)
	first := map[*node]time.Time{}
	for i, n := range h.nodes {
		first[n] = notAfter(t, h.nodes[(i+1)%3], n)
	}
	h.ahead.Store(int64(pki.Lifetime*2/3 - time.Hour))
	h.nodes[0].afterPolls(t, 2)
	for i, n := range h.nodes {
		if got := notAfter(t, h.nodes[(i+1)%3], n); !got.Equal(first[n]) {
			t.Errorf("%s was renewed before two thirds", n.name)
		}
	}
	h.ahead.Store(int64(pki.Lifetime*2/3 + time.Hour))
	testwait.For(t, "all show a newer certificate", func() bool {
		for i, n := range h.nodes {
			if got := notAfter(t, h.nodes[(i+1)%3], n); got.Sub(first[n]) < pki.Lifetime/2 {
				return false
			}
		}
		return true
	})
	h.ahead.Store(int64(pki.Lifetime + time.Hour)) // the first ones have expired
	h.nodes[0].afterPolls(t, 2)
	for _, n := range h.nodes {
		assert.True(t, n.overview(t).Quorum, "%s: Quorum", n.name)
	}
}

// Nobody gets a certificate for a key that is not its own, or for another node.
func TestCertificateIsForOneself(t *testing.T) {
	t.Parallel()
	h := three(t)
	leader, others := h.lead(t), h.others(t)
	ask := func(by *node, request []byte) int {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "/member/certificate", bytes.NewReader(request))
		must(t, err)
		a, err := by.port.Do(peer.RPC, leader.id, r)
		must(t, err)
		defer a.Body.Close()
		return a.StatusCode
	}
	own := func(n *node) []byte {
		t.Helper()
		key, err := n.identity.Key()
		must(t, err)
		request, err := pki.NewCSR(key, rand.Reader)
		must(t, err)
		return request
	}
	fresh, err := pki.NewKey(rand.Reader)
	must(t, err)
	stranger, err := pki.NewCSR(fresh, rand.Reader)
	must(t, err)
	for what, request := range map[string][]byte{"another member's key": own(others[1]), "a new key": stranger, "no request": []byte("x"), "nothing": nil} {
		if got := ask(others[0], request); got == http.StatusOK {
			t.Errorf("%s is certified", what)
		}
	}
	if got := ask(others[0], own(others[0])); got != http.StatusOK {
		t.Errorf("its own key: %d", got)
	}
	// An unauthenticated connection gets no certificate.
	p := peer.JoinTransport(h.cluster, nil, pki.Fingerprint(authorityOf(t, leader)))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+leader.address+"/member/certificate", bytes.NewReader(own(others[0])))
	must(t, err)
	a, err := p.RoundTrip(r)
	if err == nil {
		a.Body.Close()
		if a.StatusCode != http.StatusNotFound {
			t.Errorf("a stranger gets %d", a.StatusCode)
		}
	}
}

func authorityOf(t *testing.T, n *node) *x509.Certificate {
	t.Helper()
	i, err := n.identity.Current()
	must(t, err)
	return i.Authorities[0]
}
