package hsmseal_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/store/command"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testwait"
)

func counter(c *kyctest.Cluster, node string) hsmseal.Counter {
	p := *c.Store.Proposer
	p.Node, p.Now = node, time.Now // PIN files have real times
	return hsmseal.Counter{Proposer: &p, Cluster: c, State: c.Store.State}
}

func reset(t *testing.T, c *kyctest.Cluster) {
	t.Helper()
	c.Do(command.Type_RESET_LOGINS, "", &command.ResetLogins{})
}

func TestNodesThatRestartTogetherTryAWrongPINTwice(t *testing.T) {
	c, token, dir := kyctest.New(t), hsmtest.New(t), t.TempDir()
	restartAll := func(wantRejected int, wantErrors ...error) {
		t.Helper()
		var nodes sync.WaitGroup
		for i := range 3 {
			nodes.Go(func() {
				config, node := token.Config, fmt.Sprint("nod_", i)
				config.LoginFile, config.Counter = filepath.Join(dir, node), counter(c, node)
				client, err := hsm.New(config)
				if err == nil {
					defer client.Close()
					err = client.DestroyKey(t.Context(), "key")
				}
				if !errors.Is(err, wantErrors[0]) && !errors.Is(err, wantErrors[len(wantErrors)-1]) {
					t.Errorf("%s: got %v, want %v", node, err, wantErrors)
				}
			})
		}
		nodes.Wait()
		if _, rejected := token.Logins(); rejected != wantRejected {
			t.Fatalf("the token rejected %d logins, want %d", rejected, wantRejected)
		}
	}
	token.WritePIN("a wrong PIN")
	restartAll(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked)
	restartAll(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked)
	reset(t, c)
	restartAll(2, hsm.ErrWrongPIN, hsm.ErrPINBlocked) // the third node has the same PIN, and must not try it either
	now := time.Now()
	testwait.For(t, "the file system's clock", func() bool {
		token.WritePIN(hsmtest.PIN)
		written, _ := token.Config.PINWritten()
		return written.After(now)
	})
	restartAll(2, nil)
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
	reserve("nod_c", true) // with the token's own count, this is the last try
	reserve("nod_a", false)
	if err := counter(c, "nod_c").Settle(t.Context(), login.Token, hsm.Accepted); err != nil {
		t.Fatal(err)
	}
	login.CountLow = false
	reserve("nod_a", true)
	reserve("nod_b", true)
}

func TestNoLoginDuringAnUpgrade(t *testing.T) {
	err := counter(kyctest.NewAt(t, 4), "nod_a").Reserve(t.Context(), hsm.Login{Token: "token", PINWritten: time.Now()})
	if !errors.Is(err, hsm.ErrUnavailable) || !strings.Contains(err.Error(), "finalise the upgrade first") {
		t.Fatal(err)
	}
}
