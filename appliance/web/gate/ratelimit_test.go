package gate

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
)

func TestMeter(t *testing.T) {
	m := newRateLimiter("credential", 10, 3)
	now := time.Unix(1_800_000_000, 0)
	var p *problem.Problem
	for n := range 20 { // a burst of two seconds
		release, err := m.acquire("a", now)
		if err != nil {
			t.Fatalf("request %d: %v", n, err)
		}
		release()
	}
	_, err := m.acquire("a", now)
	require.ErrorAs(t, err, &p)
	assert.Equal(t, problem.TooMany, p.Kind, "Kind")
	assert.Equal(t, 100*time.Millisecond, p.After, "After")
	if _, err := m.acquire("b", now); err != nil {
		t.Errorf("another client: %v", err)
	}
	for range 5 { // refused requests are not counted
		_, _ = m.acquire("a", now)
	}
	now = now.Add(300 * time.Millisecond)
	var leave []func()
	for range 3 {
		release, err := m.acquire("a", now)
		if err != nil {
			t.Fatal(err)
		}
		leave = append(leave, release)
	}
	now = now.Add(time.Minute)
	if _, err := m.acquire("a", now); !errors.As(err, &p) || p.After != time.Second {
		t.Errorf("a fourth at one time: %v", err)
	}
	leave[0]()
	if _, err := m.acquire("a", now); err != nil {
		t.Error(err)
	}
}

func TestDenialsAreBounded(t *testing.T) {
	m, d := newRateLimiter("credential", 10, 3), &denialRecorder{}
	now := time.Unix(1_800_000_000, 0)
	let, due := 0, 0
	for range 1000 {
		if m.allowDenialEvent("a", now) {
			let++
		}
		if d.allow(now) {
			due++
		}
	}
	if let != 5 || due != 1 {
		t.Errorf("%d and %d of a thousand denials at one moment", let, due)
	}
	if !m.allowDenialEvent("b", now) || !m.allowDenialEvent("a", now.Add(time.Second)) || d.allow(now.Add(9*time.Second)) || !d.allow(now.Add(10*time.Second)) {
		t.Error("the next ones are not as they should be")
	}
}
