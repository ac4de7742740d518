package main_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

func TestLocationFlagsAreChecked(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"--country", "Germany", "such as DE"}, {"--country", "DEU", "ISO 3166-1: DE"}, {"--country", "UK", "ISO 3166-1: GB"},
		{"--country", "EU", "not a country"}, {"--country", "QQ", "not a country"},
		{"--zone", strings.Repeat("ü", 64), "more than 63"}, {"--site", "a\u202eb", "control character"}, {"--site", "a ", "space"},
	} {
		o := gatehouse(t, "run", c[0], c[1])
		assert.Equal(t, 2, o.code, "%s %q: exit code: %+v", c[0], c[1], o)
		assert.Contains(t, o.stderr, c[2], "%s %q", c[0], c[1])
	}
}

func TestDecisionsAndBundlesRecordTheirLocation(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--zone", "room 1", "--site", "Zürich", "--country", "ch")
	s.createClient(t, "branch", "operator")
	s.createClient(t, "audit", "auditor")
	says := func(o commandResult, texts ...string) {
		t.Helper()
		for _, text := range texts {
			assert.Zero(t, o.code, "want %q: exit code: %+v", text, o)
			assert.Contains(t, o.stdout, text, "want %q", text)
		}
	}
	const where = "zone room 1, site Zürich, country CH"
	v := s.verify(t, "branch")
	says(s.runAs(t, "branch", "session", "get", v.ID), "Decided on: node nod_", where)

	dir := t.TempDir()
	policy, bundle := filepath.Join(dir, "policy"), filepath.Join(dir, "log.ekab")
	require.NoError(t, os.WriteFile(policy, []byte(s.runAs(t, "audit", "audit", "trust").stdout), 0o600))
	says(s.runAs(t, "audit", "audit", "export", "--out", bundle), bundle)
	says(gatehouse(t, "audit", "verify", bundle, "--trust", policy), "1 time: "+where)
	members := unpackTar(t, readFile(t, bundle))
	says(commandResult{stdout: string(members[len(members)-1].body)}, "Exported at", ">site Zürich, country CH<", where)
	says(s.runAs(t, "admin", "cluster", "status"), "ZONE", "room 1  Zürich  CH")
}
