package main_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	apiproblem "gatehouse/appliance/base/problem"
)

// runRefusedCommand runs a command that a node refuses, and returns its output and the advice in the JSON.
func runRefusedCommand(t *testing.T, p *apiproblem.Problem) (stderr, next string) {
	t.Helper()
	// The status is one that the client does not retry.
	body := map[string]any{"type": "urn:gatehouse:problem:" + p.Kind, "title": p.Kind.Title(), "status": 400, "detail": p.Detail, "next": p.Advice()}
	o := newFakeNode(t, map[string]reply{"GET /v1/keys": {400, body}}).run(t, "keys", "status", "--json")
	return o.stderr, decodeOne[struct{ Error struct{ Next string } }](t, o.stdout).Error.Next
}

func TestAdviceIsForTheCommandLine(t *testing.T) {
	t.Parallel()
	for _, kind := range apiproblem.Kinds() {
		p := apiproblem.New(kind, "the detail")
		stderr, next := runRefusedCommand(t, p)
		for _, term := range []string{"/v1/", "/readyz", "Retry-After", "Authorization"} {
			assert.NotContains(t, stderr, term, "%s", kind)
			assert.Contains(t, stderr, p.Detail, "%s", kind)
		}
		if next != p.Advice() && kind != apiproblem.Unauthorized && kind != apiproblem.NoRoute {
			t.Errorf("%s: the JSON has the advice %q", kind, next)
		}
	}
}

func TestAdviceIsGivenOnce(t *testing.T) {
	t.Parallel()
	const see = ". See 'gatehouse manual docs/runbook.md#a-node-is-sealed'."
	for _, c := range []struct {
		kind         apiproblem.Kind
		detail, more string
	}{
		{apiproblem.BadValue, "the passphrase is too short", ""},
		{apiproblem.WrongSecret, "there is no slot of this kind: unseal the node in another way", ""},
		{apiproblem.Sealed, "server-2 is sealed: run 'gatehouse unseal' there", see},
		{apiproblem.Sealed, "the node is sealed", "; run 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE" + see},
	} {
		got, _ := runRefusedCommand(t, apiproblem.New(c.kind, "%s", c.detail))
		assert.Equal(t, "gatehouse: "+c.detail+c.more+"\n", got, "runRefusedCommand")
	}
}
