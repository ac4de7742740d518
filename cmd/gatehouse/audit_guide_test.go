package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
)

// The commands of the auditor's guide work as written, and each hash that they print is in the events of the
// decision and in the report.
func TestAuditorsGuide(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir := startNode(t), t.TempDir()
	s.createClient(t, "branch", "operator")
	s.createClient(t, "officer", "compliance")
	s.createClient(t, "audit", "auditor")
	write := func(name string, content []byte) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		return filepath.Join(dir, name)
	}
	sample := func(name string) []byte { return readFile(t, "../../appliance/kyc/screening/list/testdata/"+name) }
	var ofac []string
	for _, name := range []string{"sdn.csv", "add.csv", "alt.csv", "sdn_comments.csv"} {
		ofac = append(ofac, write(name, sample(name)))
	}
	for _, files := range [][]string{ofac, {write("consolidated.xml", sample("un.xml"))}, {write("watch.csv", sample("own.csv"))}} {
		l := runJSON[api.ScreeningList](t, s, "officer", append([]string{"lists", "import"}, files...)...)
		runJSON[api.ScreeningList](t, s, "officer", "lists", "activate", l.Name)
	}
	runJSON[api.Policy](t, s, "admin", "rules", "activate", write("rules.yaml", []byte("# Ours\r\nformat: 1\r\nname: bank\r\nversion: q3\r\nextends: default")))
	runJSON[api.Policy](t, s, "admin", "settings", "activate", write("settings.yaml", []byte("\ufeffformat: 1\r\nbranding: {name: Specimen Bank}\r\n\r\n")))
	before := s.Address
	s.stop(t) // so that the hashes come from what is stored
	s.start(t)
	profile := write("profile", []byte(strings.ReplaceAll(string(readFile(t, s.profile("audit"))), before, s.Address)))
	session := s.verify(t, "branch").ID

	shell := func(script string, env ...string) string {
		t.Helper()
		c := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
		c.Dir = dir
		c.Env = append(append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "GATEHOUSE_PROFILE="+profile), env...)
		o := run(t, c)
		require.Zero(t, o.code, "%s: exit code: %+v", script, o)
		return o.stdout
	}
	guide := string(readFile(t, "../../docs/audit/guide.md"))
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(guide, -1)
	if len(blocks) != 4 { // the first needs a release
		t.Fatalf("the guide has %d blocks of commands", len(blocks))
	}
	end := regexp.MustCompile(`from size 0 to (\d+)`).FindStringSubmatch(shell(blocks[1][1]))
	if end == nil {
		t.Fatal("the first verdict has no range")
	}
	shell(blocks[2][1], "END="+end[1])

	events := shell(strings.Replace(regexp.MustCompile("`(tar -xOf.*?SESSION)`").FindStringSubmatch(guide)[1], "SESSION", session, 1))
	members := unpackTar(t, readFile(t, dir+"/q3.ekab"))
	reports := []string{string(readFile(t, dir+"/q3.html")), string(members[len(members)-1].body)}
	hashes := regexp.MustCompile(`[0-9a-f]{64}`).FindAllString(shell(blocks[3][1]), -1)
	facts := []string{`"rules_sha256":"`, `"rules_sha256":"`, `"default_rules_sha256":"`, `"mandatory_rules_sha256":"`,
		`"settings_sha256":"`, `"settings_sha256":"`,
		`"content_un":"sha256:`, `"content_ofac-sdn":"sha256:`, `"content_watch":"salted-sha256:`}
	if len(hashes) != len(facts) {
		t.Fatalf("the guide's commands print %q", hashes)
	}
	for i, hash := range hashes {
		assert.Contains(t, events, facts[i]+hash)
		assert.Contains(t, reports[0], hash)
		assert.Contains(t, reports[1], hash)
	}
	for action, hash := range map[string]string{"rules.activate": hashes[0], "config.activate": hashes[4], "list.import": hashes[8]} {
		shell(fmt.Sprintf(`tar -xOf q3.ekab --wildcards 'entries/*' | grep '"action":"%s"' | grep %s`, action, hash))
	}
	if shown := shell("gatehouse lists show watch"); !strings.Contains(shown, "salted-sha256:"+hashes[8]) {
		t.Errorf("the list is shown without its hash:\n%s", shown)
	}
	// Files that were saved on Windows.
	shell(`gatehouse audit keygen --disclosure --out key
		for f in bank.policy key; do sed 's/$/\r/' $f | iconv -t UTF-16 >wide && cat wide >$f; done
		gatehouse audit verify q3.ekab --trust bank.policy --secret key`)
}
