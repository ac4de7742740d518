package main_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/testtier"
)

func TestLocationFlagsAreChecked(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"--country", "Germany", "such as DE"}, {"--country", "DEU", "ISO 3166-1: DE"}, {"--country", "UK", "ISO 3166-1: GB"},
		{"--country", "EU", "not a country"}, {"--country", "QQ", "not a country"},
		{"--zone", strings.Repeat("ü", 64), "more than 63"}, {"--site", "a\u202eb", "control character"}, {"--site", "a ", "space"},
	} {
		if o := gatehouse(t, "run", c[0], c[1]); o.code != 2 || !strings.Contains(o.stderr, c[2]) {
			t.Errorf("%s %q: %+v", c[0], c[1], o)
		}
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
			if o.code != 0 || !strings.Contains(o.stdout, text) {
				t.Errorf("want %q: %+v", text, o)
			}
		}
	}
	const where = "zone room 1, site Zürich, country CH"
	v := s.verify(t, "branch")
	says(s.runAs(t, "branch", "session", "get", v.ID), "Decided on: node nod_", where)

	dir := t.TempDir()
	policy, bundle := filepath.Join(dir, "policy"), filepath.Join(dir, "log.ekab")
	if err := os.WriteFile(policy, []byte(s.runAs(t, "audit", "audit", "trust").stdout), 0o600); err != nil {
		t.Fatal(err)
	}
	says(s.runAs(t, "audit", "audit", "export", "--out", bundle), bundle)
	says(gatehouse(t, "audit", "verify", bundle, "--trust", policy), "1 time: "+where)
	members := unpackTar(t, readFile(t, bundle))
	says(commandResult{stdout: string(members[len(members)-1].body)}, "Exported at", ">site Zürich, country CH<", where)
	says(s.runAs(t, "admin", "cluster", "status"), "ZONE", "room 1  Zürich  CH")
}
