package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/client"
)

func TestUnknownRouteSuggestsAnOlderRelease(t *testing.T) {
	err := &client.Problem{Type: "urn:gatehouse:problem:no-such-route", Detail: "the route does not exist", Next: "see /v1/openapi.yaml"}
	assert.Contains(t, ErrorText(err), "may run an older release", "the text")
	assert.Equal(t, UpgradeAdvice, DescribeOnline(err).Next, "the advice in JSON")
}
