package main_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/testtier"
)

func TestVerifyComparesTheExpectedIdentity(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	surname, given, _ := strings.Cut(strings.TrimRight(passportMRZ[0][5:], "<"), "<<")
	name := strings.ToLower(strings.ReplaceAll(given+" "+surname, "<", " "))
	out := mustRun(t, "verify", "--document", passport, "--selfie", obama2, "--expected-file", saveFile(t, "expected", []byte(name+"\n1901-01-01\n")))
	assert.Contains(t, out, "Decision: REVIEW")
	assert.Contains(t, out, "date of birth on the document is not the expected")
	assert.NotContains(t, out, "name on the document is not")
	for _, want := range []string{"document checked visually, presence from an uploaded photograph", "Printed text:\n  surname"} {
		if !strings.Contains(out, want) {
			t.Errorf("it lacks %q: %s", want, out)
		}
	}
}

func TestExpectedIdentityIsSent(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/sessions": {201, sessionBody("created")}})
	create := []string{"session", "create", "--consent-text", "1", "--consent-channel", "web"}
	for says, flags := range map[string][]string{
		"the value is empty": {"--expected-name", ""},
		"letters":            {"--expected-name", "4711"},
		"like 1974-08-12":    {"--expected-birth-date", "12.08.1974"},
		"either":             {"--expected-name", "Anna", "--expected-file", "-"},
	} {
		o := n.run(t, append(create, flags...)...)
		assert.Equal(t, 2, o.code, "%q: exit code: %+v", flags, o)
		assert.Contains(t, o.stderr, says, "%q", flags)
		assert.Zero(t, n.requestCount(), "%q: requestCount", flags)
	}
	o := n.run(t, append(create, "--expected-name", "Anna Eriksson", "--expected-birth-date", "1974-08-12")...)
	sent := n.lastRequest(t).body
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, sent, `"expected":{"birth_date":"1974-08-12","name":"Anna Eriksson"}`)
}

func TestSpecimenIsAcceptedOnlyOnRequest(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, c := range []struct {
		variable, flag string
		code           int
		says           string
	}{
		{"", "", 0, "review: the document is a specimen"},
		{"", "--accept-specimens", 0, "Decision: ACCEPTED"},
		{"1", "", 0, "specimen check WAIVED"},
		{"1", "--accept-specimens=false", 0, "Decision: REVIEW"},
		{"yes", "", 2, "set it to 1"},
	} {
		cmd := command(t, append([]string{"verify", "--document", passport, "--selfie", obama2}, words(c.flag)...)...)
		cmd.Env = append(os.Environ(), "GATEHOUSE_ACCEPT_SPECIMENS="+c.variable)
		o := run(t, cmd)
		assert.Equal(t, c.code, o.code, "variable %q, flag %q: exit code: %+v", c.variable, c.flag, o)
		assert.Contains(t, o.stdout+o.stderr, c.says, "variable %q, flag %q", c.variable, c.flag)
	}
}
