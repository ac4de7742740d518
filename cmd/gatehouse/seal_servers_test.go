package main_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testport"
)

// newFakeSealNode returns a fake node that is sealed or unsealed, and may refuse to change.
func newFakeSealNode(t *testing.T, sealed bool, slot string, change reply) *fakeNode {
	t.Helper()
	return newFakeNode(t, map[string]reply{
		"GET /v1/seal": {200, passphraseSealBody(sealed, slot)}, "POST /v1/seal/open": change, "POST /v1/seal/close": change,
		"DELETE /v1/seal/slots/" + slot: change,
	})
}

func passphraseSealBody(sealed bool, slot string) map[string]any {
	return map[string]any{"sealed": sealed, "slots": []map[string]any{{"id": slot, "kind": "passphrase", "created_at": "2026-11-24T09:00:00Z"}}}
}

// profileOfServers writes a profile that names the servers.
func profileOfServers(t *testing.T, servers ...string) string {
	t.Helper()
	n := newFakeNode(t, nil)
	b, err := json.Marshal(map[string]string{"server": strings.Join(servers, ", "), "ca": n.ca(), "key": apiKey})
	require.NoError(t, err)
	n.save(t, "together.json", string(b))
	return n.path("together.json")
}

func (n *fakeNode) hasReceived(request string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.requests, func(s recordedRequest) bool { return s.request == request })
}

type sealedServers struct {
	Sealed  bool
	Servers []struct {
		Server string
		Sealed bool
		Error  *problem
	}
}

// With three servers in the profile, all sealed ones are unsealed, and each is named.
func TestUnsealAllServers(t *testing.T) {
	t.Parallel()
	open := newFakeSealNode(t, false, "slt_a", problemReply(http.StatusConflict))
	sealed := []*fakeNode{newFakeSealNode(t, true, "slt_b", reply{200, passphraseSealBody(false, "slt_b")}),
		newFakeSealNode(t, true, "slt_c", reply{200, passphraseSealBody(false, "slt_c")})}
	profile := profileOfServers(t, open.URL, sealed[0].URL, sealed[1].URL)
	says := mustRun(t, "unseal", "--file", "--profile", profile)
	for _, n := range append(sealed, open) {
		if !strings.Contains(says, n.URL+": Open\n") {
			t.Errorf("%s is not named: %s", n.URL, says)
		}
		if n.hasReceived("POST /v1/seal/open") != (n != open) {
			t.Errorf("%s: was it asked to open? %v", n.URL, n != open)
		}
	}
	// With one server selected, it behaves like a single-server profile.
	assert.Regexp(t, `^Open\n`, mustRun(t, "unseal", "--file", "--profile", profile, "--server", sealed[0].URL))
	gatehouse(t, "unseal", "--file", "--profile", profile, "--server", open.URL, "--json").assertProblem(t, 3, "", "detail of 409")
}

// A server that refuses or is unreachable is reported, and the others are still sealed.
func TestSealAllServers(t *testing.T) {
	t.Parallel()
	well := newFakeSealNode(t, false, "slt_a", reply{200, passphraseSealBody(true, "slt_a")})
	refuses := newFakeSealNode(t, false, "slt_b", problemReply(http.StatusForbidden))
	away := newFakeSealNode(t, false, "slt_c", reply{})
	away.URL = "https://" + testport.Reserve(t) // nobody listens there
	for _, c := range []struct {
		other *fakeNode
		code  int
	}{{refuses, 4}, {away, 5}} {
		profile := profileOfServers(t, c.other.URL, well.URL)
		o := gatehouse(t, "seal", "--profile", profile)
		assert.Equal(t, c.code, o.code, "exit code: %+v", o)
		assert.True(t, strings.HasPrefix(o.stdout, well.URL+": Sealed\n"), "start of stdout: %+v", o)
		o.assertErrorLine(t, c.other.URL)
		o = gatehouse(t, "seal", "--json", "--profile", profile)
		o.assertProblem(t, c.code, "", c.other.URL)
		all := decodeOne[sealedServers](t, o.stdout)
		assert.True(t, all.Sealed, "decodeOne.Sealed")
		require.Len(t, all.Servers, 2, "decodeOne.Servers")
		require.NotNil(t, all.Servers[0].Error, "decodeOne.Servers[0].Error")
		assert.Nil(t, all.Servers[1].Error, "decodeOne.Servers[1].Error")
		assert.True(t, all.Servers[1].Sealed, "decodeOne.Servers[1].Sealed")
	}
}

// A slot is removed from the node that has it.
func TestRemoveASlotOfOneServer(t *testing.T) {
	t.Parallel()
	first := newFakeSealNode(t, false, "slt_a", reply{200, passphraseSealBody(false, "slt_a")})
	second := newFakeSealNode(t, false, "slt_b", reply{200, passphraseSealBody(false, "slt_b")})
	profile := profileOfServers(t, first.URL, second.URL)
	mustRun(t, "seal", "remove", "slt_b", "--profile", profile)
	assert.True(t, second.hasReceived("DELETE /v1/seal/slots/slt_b"), "the slot was not removed from its node alone: hasReceived")
	assert.False(t, first.hasReceived("DELETE /v1/seal/slots/slt_b"), "the slot was not removed from its node alone: hasReceived")
	gatehouse(t, "seal", "remove", "slt_x", "--profile", profile, "--json").assertProblem(t, 3, "", "slt_x", first.URL, second.URL, "seal status")
}

// Sealing one node of several warns that the others are unsealed.
func TestSealOneOfSeveral(t *testing.T) {
	t.Parallel()
	n := newFakeSealNode(t, false, "slt_a", reply{200, passphraseSealBody(true, "slt_a")})
	other := newFakeSealNode(t, false, "slt_b", reply{})
	b, err := json.Marshal(map[string]any{"server": n.URL, "ca": n.ca(), "key": apiKey,
		"nodes": []map[string]string{{"server": n.URL, "certificate": n.ca()}, {"server": other.URL, "certificate": other.ca()}}})
	require.NoError(t, err)
	n.save(t, "profile.json", string(b))
	o := n.run(t, "seal")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, n.URL+" alone")
	assert.Contains(t, o.stdout, "--server "+n.URL+","+other.URL)
}

// The warning does not depend on the profile knowing the other nodes, and --json does not hide it.
func TestSealWarnsOfOpenNodes(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/seal/close": {200, passphraseSealBody(true, "slt_a")},
		"GET /v1/cluster": twoNodeStatus(4, "0.3.0"), "GET /v1/status": {200, map[string]any{"node": "nod_1"}}})
	for _, args := range [][]string{{"seal"}, {"seal", "--json"}} {
		o := n.run(t, args...)
		assert.Zero(t, o.code, "exit code: %+v", o)
		o.assertErrorLine(t, "only 1 of 2 nodes", "NOT sealed: server-2", "--server")
	}
}
