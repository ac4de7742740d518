package liveness

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"gatehouse/appliance/base/problem"
)

func TestAdmission(t *testing.T) {
	var a admission
	release, err := a.acquire(t.Context(), "busy", "first", 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := a.acquire(t.Context(), "busy", "first", 1); !errors.Is(err, problem.New(problem.Overloaded, "")) {
		t.Errorf("a session's second step: %v", err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := a.acquire(gone, "busy", "second", 1); !errors.Is(err, context.Canceled) {
		t.Errorf("more steps than workers: %v", err)
	}
	release()
	if len(a.tenants)+len(a.sessions) > 0 {
		t.Errorf("left %v and %v", a.tenants, a.sessions)
	}
	for tenant, want := range []int{queuePerWorker, queuePerWorker, 1} {
		admitted := 0
		for a.enter(fmt.Sprint(tenant), fmt.Sprint(tenant, admitted), 1) != nil {
			admitted++
		}
		if admitted != want {
			t.Errorf("tenant %d got %d places, want %d", tenant, admitted, want)
		}
	}
}
