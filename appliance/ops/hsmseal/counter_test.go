package hsmseal_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/store/command"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// peers reaches the login files of other nodes, each of which is named after its node. A node that is down is not asked.
type peers struct {
	dir          string
	others, down []string
}

func (p peers) Others() []string { return p.others }

func (p peers) Do(node string, r *http.Request) (*http.Response, error) {
	if slices.Contains(p.down, node) {
		return nil, errors.New("down")
	}
	w := httptest.NewRecorder()
	hsmseal.ServeRejected(filepath.Join(p.dir, node))(w, r)
	return w.Result(), nil
}

func counter(c *kyctest.Cluster, node string) hsmseal.Counter {
	p := proposal.Proposer{Node: node, Cluster: c, Rand: c.Store.Rand, Now: time.Now} // PIN files have real times
	return hsmseal.Counter{Backend: proposal.Backend{Proposer: &p, Cluster: c, State: c.Store.State}, Peers: peers{}}
}

func reset(t *testing.T, c *kyctest.Cluster) {
	t.Helper()
	c.Do(command.Type_RESET_LOGINS, "", &command.ResetLogins{})
}

// site is a cluster of three nodes that share a token.
type site struct {
	*kyctest.Cluster
	t     *testing.T
	token *hsmtest.Token
	dir   string
	down  []string
}

func newSite(t *testing.T) *site {
	return &site{Cluster: kyctest.New(t), t: t, token: hsmtest.New(t), dir: t.TempDir()}
}

// restart has the nodes that are up log in together. Each must end with one of wantErrors.
func (s *site) restart(wantRejected int, wantErrors ...error) {
	s.t.Helper()
	all := []string{"nod_a", "nod_b", "nod_c"}
	var nodes sync.WaitGroup
	for i, node := range all {
		if slices.Contains(s.down, node) {
			continue
		}
		nodes.Go(func() {
			config, logins := s.token.Config, counter(s.Cluster, node)
			logins.Peers = peers{s.dir, slices.Concat(all[:i], all[i+1:]), s.down}
			config.LoginFile, config.Counter = filepath.Join(s.dir, node), logins
			client, err := hsm.New(config)
			if err == nil {
				defer client.Close()
				err = client.DestroyKey(s.t.Context(), "key")
			}
			if !slices.ContainsFunc(wantErrors, func(want error) bool { return errors.Is(err, want) }) {
				s.t.Errorf("%s: got %v, want %v", node, err, wantErrors)
			}
		})
	}
	nodes.Wait()
	if _, rejected := s.token.Logins(); rejected != wantRejected {
		s.t.Fatalf("the token rejected %d logins, want %d", rejected, wantRejected)
	}
}

// writePIN writes the PIN file, so that it is newer than all logins so far.
func (s *site) writePIN(pin string) {
	now := time.Now()
	testwait.For(s.t, "the file system's clock", func() bool {
		s.token.WritePIN(pin)
		written, _ := s.token.Config.PINWritten()
		return written.After(now)
	})
}

func TestNodesThatRestartTogetherTryAWrongPINTwice(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	s.writePIN("a wrong PIN")
	s.restart(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked)
	s.restart(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked)
	reset(t, s.Cluster)
	s.restart(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked) // the third node has the same PIN, and must not try it either
	s.writePIN("a wrong PIN")
	s.restart(2, hsm.ErrWrongPIN) // nor if it is written again
	s.writePIN(hsmtest.PIN)
	s.restart(2, nil)
	s.writePIN("a wrong PIN")
	s.restart(2, hsm.ErrWrongPIN) // nor after a success
}

func TestMembersThatAreDownMayHaveTriedThePIN(t *testing.T) {
	testtier.Full(t)
	s := newSite(t)
	s.writePIN("a wrong PIN")
	s.down = []string{"nod_b", "nod_c"}
	s.restart(1, hsm.ErrWrongPIN)
	reset(t, s.Cluster)
	s.writePIN("a wrong PIN")
	s.down = []string{"nod_a"}
	s.restart(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked) // only one of the two may try
	reset(t, s.Cluster)
	s.writePIN("a wrong PIN")
	s.restart(2, hsm.ErrWrongPIN)

	s.writePIN(hsmtest.PIN)
	s.down = []string{"nod_a", "nod_b"}
	s.restart(2, hsm.ErrPINBlocked)
	s.down = []string{"nod_a"}
	s.restart(2, nil, hsm.ErrPINBlocked) // the second waits for the first
	s.down = []string{"nod_a", "nod_b"}
	s.restart(2, nil) // after a success, it needs no answers
}

func TestUnresolvedLogins(t *testing.T) {
	c := kyctest.New(t)
	login := hsm.Login{Token: "token", PINWritten: time.Now()}
	reserve := func(node string, admitted bool) {
		t.Helper()
		ctx := t.Context()
		if !admitted { // it would wait for the others
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, 10*time.Millisecond)
			defer cancel()
		}
		if err := counter(c, node).Reserve(ctx, login); (err == nil) != admitted {
			t.Fatalf("%s: admitted should be %v: %v", node, admitted, err)
		}
	}
	reserve("nod_a", true)
	reserve("nod_b", true)
	reserve("nod_c", false)
	reserve("nod_a", true) // it crashed, and the token has seen no wrong PIN
	login.CountLow = true
	reserve("nod_a", false) // now the token has
	reset(t, c)
	reserve("nod_c", false) // its PIN may be that of the unresolved logins
	login.PINWritten = time.Now()
	reserve("nod_c", true) // with the token's own count, this is the last try
	reserve("nod_a", false)
	if err := counter(c, "nod_c").Settle(t.Context(), login.Token, hsm.Accepted); err != nil {
		t.Fatal(err)
	}
	login.CountLow = false
	reserve("nod_a", true)
	reserve("nod_b", true)
}
