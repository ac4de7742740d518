package main_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// TestQuickStart also follows the pages on chips and recordings, which continue the quick start.
func TestQuickStart(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	term := newTerminal(t)
	term.addPhotographs()
	term.follow("evaluate/quick-start.md", nil)
	term.follow("integrate/chip.md", nil)

	term.values["gatehouse.bank.example:8443"] = term.values["127.0.0.1:8443"]
	term.run(`KEY=$(jq -r .key branch.json)
		cp data/tls/cert.pem cluster.pem
		printf '\0\0\0\030ftypisom\0\0\2\0isommp41' >call.mp4
		head -c 4096 /dev/zero >>call.mp4`)
	term.follow("integrate/recordings.md", nil)
}

func TestPilotAndImport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	newTerminal(t).follow("evaluate/pilot.md", nil)
}

func TestImportGuide(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	newTerminal(t).follow("evaluate/import.md", nil)
}

// TestIntegrationGuide also follows the page of common calls, which continues the guide.
func TestIntegrationGuide(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	term := newTerminal(t)
	term.values["127.0.0.1:9000"] = testport.Reserve(t)

	// With the build cache of this test, the Go example only has to be linked.
	goSettings, err := exec.Command("go", "env").Output()
	require.NoError(t, err)
	term.run(strings.Join(regexp.MustCompile(`(?m)^(GOCACHE|GOFLAGS|CGO_\w+)=.*`).FindAllString(string(goSettings), -1), "\n"))

	// The guide stops its receiver, but only if it gets that far.
	stopReceiver := `kill ${RECEIVER:-} || true`
	defer func() { term.run(stopReceiver) }()
	term.follow("integrate/guide.md", map[string]func(){"kill $RECEIVER": func() { stopReceiver = "" }})
	term.follow("reference/api-calls.md", nil)
}

// TestRestoreProcedure follows the page from a trial, through the loss of the server, to undoing a change.
func TestRestoreProcedure(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	mnt, err := os.MkdirTemp("/dev/shm", "gatehouse-test-") // the installer refuses a backup in /tmp
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(mnt) })
	term := newTerminal(t)
	term.values["/mnt/"], term.values["/srv/"] = mnt+"/", term.dir+"/"
	term.run("mkdir -m 777 /mnt/backup /mnt/keys; chmod 755 /mnt/")
	term.start("gatehouse run --data ./data --listen 127.0.0.1:8443")
	term.typed = term.run("gatehouse backup secret")
	term.run(`export GATEHOUSE_PROFILE=admin.json
		gatehouse setup --server https://127.0.0.1:8443 --ca ./data/tls/cert.pem --code SETUP-CODE --organisation Bank
		gatehouse client create --name 'before the loss' --role operator
		gatehouse backup enable --to /mnt/backup --keys-to /mnt/keys
		gatehouse backup now`)

	term.follow("operations/restore.md", map[string]func(){
		"sudo gatehouse install --restore": term.killNodes,
		"gatehouse backup now --server $SERVER --ca $CA\ngatehouse backup info": func() {
			term.values["TIME"] = time.Now().UTC().Format(time.RFC3339Nano)
			term.run("gatehouse client create --ca $CA --name 'a mistake' --role operator")
		},
		"gatehouse restore --from /mnt/backup --keys-from /mnt/keys --data /srv/earlier": term.killNodes,
	})

	term.start("gatehouse run --data /srv/earlier --listen 127.0.0.1:8443")
	clients := term.run("gatehouse client list --ca /srv/earlier/tls/cert.pem")
	assert.Contains(t, clients, "before the loss", "the clients after going back")
	assert.NotContains(t, clients, "a mistake", "the clients after going back")
}
