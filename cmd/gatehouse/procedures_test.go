package main_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// TestQuickStart also follows the page on chips, which continues the quick start.
func TestQuickStart(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	term := newTerminal(t)
	term.addPhotographs()
	term.follow("evaluate/quick-start.md", nil)
	term.follow("integrate/chip.md", nil)
}

func TestPilotAndImport(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	newTerminal(t).follow("evaluate/pilot.md", nil)
}

// TestIntegrationGuide also follows the page of common calls, which continues the guide.
func TestIntegrationGuide(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	var events atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { events.Add(1) }))
	defer receiver.Close()
	term := newTerminal(t)
	term.values["http://127.0.0.1:9000"] = receiver.URL
	term.follow("integrate/guide.md", nil)
	testwait.For(t, "the two events of step 7", func() bool { return events.Load() >= 2 })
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
