package main_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// rotationStatus returns the API status of a single-node cluster in a phase of CA rotation.
func rotationStatus(sum, phase, why string) map[string]any {
	waits := []any{}
	if why != "" {
		waits = append(waits, map[string]any{"node": "nod_1", "why": why})
	}
	return map[string]any{"cluster": "clu_1", "leader": "nod_1", "quorum": true, "active_version": 3, "newest_version": 3, "advice": []string{},
		"members":   []any{map[string]any{"node": "nod_1", "name": "server-1", "address": "a:1", "role": "leader", "up": true, "draining": false}},
		"authority": map[string]any{"sha256": sum, "phase": phase, "waits": waits}}
}

// The command prints each step and the nodes that it waits for, and exits when the rotation is complete.
func TestRotateAuthorityFollows(t *testing.T) {
	t.Parallel()
	old, fresh := strings.Repeat("a", 64), strings.Repeat("b", 64)
	replies := map[string]reply{
		"POST /v1/cluster/authority/rotate": {200, rotationStatus(old, "introducing", "does not answer")},
		"GET /v1/cluster":                   {200, rotationStatus(fresh, "settled", "")},
	}
	n := newFakeNode(t, replies)
	o := n.run(t, "cluster", "rotate-authority")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Equal(t, "All nodes now have certificates from authority bbbbbbbbbbbb, and trust no other.\n", o.stdout, "stdout")
	if want := "a new authority is being introduced; waiting: server-1 does not answer\n"; o.stderr != want {
		t.Errorf("%q, want %q", o.stderr, want)
	}
	o = n.run(t, "cluster", "rotate-authority", "--json")
	a := decodeField[jsonObject](t, decodeOne[jsonObject](t, o.stdout), "authority")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Equal(t, fresh, decodeField[string](t, a, "sha256"), "decodeField")
	n = newFakeNode(t, map[string]reply{"POST /v1/cluster/authority/rotate": problemReply(409)})
	o = n.run(t, "cluster", "rotate-authority")
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Equal(t, 1, n.requestCount(), "requestCount")
	for phase, says := range map[string]string{"settled": "the nodes have certificates from authority aaaaaaaaaaaa\n",
		"renewing": "the nodes are getting certificates from authority aaaaaaaaaaaa; waiting: server-1 is late\n"} {
		why := ""
		if phase == "renewing" {
			why = "is late"
		}
		n := newFakeNode(t, map[string]reply{"GET /v1/cluster": {200, rotationStatus(old, phase, why)}})
		o := n.run(t, "cluster", "status")
		assert.Zero(t, o.code, "%s: exit code: %+v", phase, o)
		assert.Contains(t, o.stdout, says, phase)
	}
}

// Ctrl-C stops the wait, and prints that the rotation continues.
func TestRotateAuthorityInterrupted(t *testing.T) {
	t.Parallel()
	sum := strings.Repeat("a", 64)
	n := newFakeNode(t, map[string]reply{
		"POST /v1/cluster/authority/rotate": {200, rotationStatus(sum, "introducing", "does not answer")},
		"GET /v1/cluster":                   {200, rotationStatus(sum, "introducing", "does not answer")},
	})
	c := command(t, "cluster", "rotate-authority", "--profile", n.path("profile.json"))
	var out strings.Builder
	c.Stdout = &out
	o := interrupt(t, c, os.Interrupt, func() error {
		for end := time.Now().Add(5 * time.Minute); n.requestCount() < 3; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(end) {
				return errors.New("it does not follow the rotation")
			}
		}
		return nil
	}, func() {})
	assert.Equal(t, 1, o.code, "exit code: %+v", o)
	assert.LessOrEqual(t, out.Len(), 0, "Builder.Len")
	assert.Contains(t, o.stderr, "the rotation continues in the background; 'gatehouse cluster status'")
	if got := strings.Count(o.stderr, "waiting: server-1"); got != 1 { // each step is printed once
		t.Errorf("told %d times: %s", got, o.stderr)
	}
}
