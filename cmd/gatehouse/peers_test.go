package main_test

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/internal/process"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// pod is a node with peers, and its two volumes.
type pod struct {
	*process.Process
	config, listen, peer  string
	dataVolume, keyVolume string
}

// newPods writes the configurations of three peers, which differ only in what a container would keep apart.
func newPods(t *testing.T, secret string) []*pod {
	t.Helper()
	peers := []string{testport.Reserve(t), testport.Reserve(t), testport.Reserve(t)}
	var all []*pod
	for i, peer := range peers {
		p := &pod{config: filepath.Join(t.TempDir(), "gatehouse.yaml"), listen: testport.Reserve(t), peer: peer}
		p.dataVolume, p.keyVolume = t.TempDir(), t.TempDir()
		writeFile(t, p.config, fmt.Appendf(nil, "data: %s/data\nseal-file: %s/key\nlisten: %s\npeer: %s\nnode-name: pod-%d\n"+
			"peers: [%s]\npeers-secret: %s\ngroup-access: true\nworkers: 1\nreserve: 1\n",
			p.dataVolume, p.keyVolume, p.listen, peer, i, strings.Join(peers, ", "), secret))
		all = append(all, p)
	}
	return all
}

// clone returns an empty node with the same name, to which that name does not lead.
func (p *pod) clone(t *testing.T) *pod {
	t.Helper()
	c := &pod{config: filepath.Join(t.TempDir(), "gatehouse.yaml"), listen: p.listen, peer: p.peer}
	c.dataVolume, c.keyVolume = t.TempDir(), t.TempDir()
	text := strings.NewReplacer(p.dataVolume+"/", c.dataVolume+"/", p.keyVolume+"/", c.keyVolume+"/").Replace(string(readFile(t, p.config)))
	writeFile(t, c.config, []byte(text+"peer-listen: "+testport.Reserve(t)+"\n"))
	return c
}

// start mounts the volumes as fsGroup does, and starts the node.
func (p *pod) start(t *testing.T) {
	t.Helper()
	for _, volume := range []string{p.dataVolume, p.keyVolume} {
		require.NoError(t, filepath.Walk(volume, func(path string, info fs.FileInfo, err error) error {
			if err != nil {
				return err
			}
			return os.Chmod(path, info.Mode()|0o060)
		}))
	}
	var err error
	p.Process, err = process.Start(command(t, "run", "--config", p.config), p.config+".log")
	require.NoError(t, err)
	t.Cleanup(p.Process.Kill)
}

// loseData ends the node like a power cut, and empties its data volume.
func (p *pod) loseData(t *testing.T) {
	t.Helper()
	p.Kill()
	require.NoError(t, os.RemoveAll(p.dataVolume))
	require.NoError(t, os.Mkdir(p.dataVolume, 0o700))
}

// recoverAlone makes the stopped node the only member of its cluster.
func (p *pod) recoverAlone(t *testing.T) {
	t.Helper()
	data, survivors := p.dataVolume+"/data", p.config+".survivors"
	writeFile(t, survivors, []byte(mustRun(t, "data", "recover", "--data", data)))
	cluster := decodeOne[struct{ Cluster string }](t, string(readFile(t, data+"/node.json"))).Cluster
	o := gatehouse(t, "data", "recover", "--data", data, "--peers", survivors, "--cluster", cluster)
	require.Zero(t, o.code, "exit code of the recovery: %+v", o)
}

// probe returns the status and the body of a probe. Like a kubelet, it checks no certificate.
func (p *pod) probe(path string) string {
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	answer, err := (&http.Client{Transport: transport}).Get("https://" + p.listen + path)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return answer.Status + " " + string(body)
}

func (p *pod) awaitReadiness(t *testing.T, text string) {
	t.Helper()
	var got string
	testwait.Until(t, func() bool { got = p.probe("/readyz"); return strings.Contains(got, text) || !p.Runs() },
		func() string { return fmt.Sprintf("/readyz to say %q, not %s", text, got) })
	require.True(t, p.Runs(), "the node has exited: %s", p.LogTail())
}

func (p *pod) found(t *testing.T) commandResult {
	return gatehouse(t, "cluster", "found", "--config", p.config, "--organisation", "First Bank")
}

func (p *pod) assertNotFounded(t *testing.T, why string) {
	t.Helper()
	o := p.found(t)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	o.assertErrorLine(t, "no cluster was founded", why)
}

func TestPeersFromOneConfiguration(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	secret, profile := filepath.Join(t.TempDir(), "secret"), filepath.Join(t.TempDir(), "admin.json")
	rotate := func() { require.NoError(t, os.WriteFile(secret, []byte(rand.Text()+rand.Text()+"\r\n"), 0o640)) }
	rotate()
	pods := newPods(t, secret)
	first := pods[0]
	voters := func() map[string]string {
		status := decodeOne[clusterJSON](t, gatehouse(t, "cluster", "status", "--profile", profile, "--server", "https://"+pods[1].listen, "--json").stdout)
		ids := map[string]string{}
		for _, m := range status.Members {
			assert.Contains(t, []string{"leader", "voter"}, m.Role, "the role of %s, when all are ready", m.Name)
			ids[m.Name] = m.Node
		}
		require.Len(t, status.Members, 3, "members")
		return ids
	}
	awaitAll := func(text string) {
		for _, p := range pods {
			p.awaitReadiness(t, text)
		}
	}

	// Empty nodes wait, and the founder waits for all of them.
	first.start(t)
	pods[1].start(t)
	first.awaitReadiness(t, pods[2].peer+": it does not answer")
	first.assertNotFounded(t, pods[2].peer+": it does not answer")
	pods[2].start(t)
	awaitAll("run 'gatehouse cluster found' on " + first.peer)
	assert.Contains(t, first.probe("/livez"), "200 OK")
	assert.Contains(t, first.probe("/readyz"), "503")
	pods[1].assertNotFounded(t, "only the first of the peers")

	founded := first.found(t)
	require.Zero(t, founded.code, "exit code: %+v", founded)
	require.NoError(t, os.WriteFile(profile, []byte(founded.stdout), 0o600))
	awaitAll("200 OK")
	before := voters()
	assert.Equal(t, founded.stdout, first.found(t).stdout, "the profile that a repetition prints")
	pods[1].assertNotFounded(t, "belongs to one already")
	other := gatehouse(t, "cluster", "found", "--config", first.config, "--organisation", "Second Bank")
	other.assertErrorLine(t, "belongs to one already")

	for _, p := range pods {
		require.NoError(t, p.Stop())
	}
	first.start(t)
	pods[1].start(t)
	clone := pods[2].clone(t)
	clone.start(t)
	clone.awaitReadiness(t, "it does not reach this node at "+clone.peer)
	clone.Kill()
	pods[2].start(t)
	awaitAll("200 OK")
	assert.Equal(t, before, voters(), "the members after a restart")

	// The founder loses its data, and joins with a secret that no node has started with.
	rotate()
	formerKey := readFile(t, filepath.Join(first.keyVolume, "key"))
	first.loseData(t)
	first.start(t)
	awaitAll("200 OK")
	after := voters()
	assert.NotEqual(t, before["pod-0"], after["pod-0"], "the ID of the node that lost its data")
	assert.Equal(t, before["pod-1"], after["pod-1"], "the ID of another node")
	left, err := filepath.Glob(filepath.Join(first.keyVolume, "*"))
	require.NoError(t, err)
	for _, file := range left {
		assert.NotEqual(t, formerKey, readFile(t, file), "%s holds the former key", file)
	}

	// Without a majority nobody joins, and two volumes that return after a recovery serve nobody.
	for _, p := range pods[:2] {
		p.Kill()
		require.NoError(t, os.Rename(p.dataVolume+"/data", p.dataVolume+"/away"))
		p.start(t)
	}
	first.awaitReadiness(t, "its cluster has no majority")
	first.assertNotFounded(t, "is a member of cluster")
	for _, p := range pods {
		p.Kill()
	}
	pods[2].recoverAlone(t)
	pods[2].start(t)
	pods[2].awaitReadiness(t, "200 OK")
	for _, p := range pods[:2] {
		require.NoError(t, errors.Join(os.RemoveAll(p.dataVolume+"/data"), os.Rename(p.dataVolume+"/away", p.dataVolume+"/data")))
		p.start(t)
	}
	for _, p := range pods[:2] {
		assert.ErrorContains(t, p.Wait(testwait.Timeout), "exit status 14", "a node of the former cluster")
	}
	pods[2].Kill()
	first.start(t)
	assert.ErrorContains(t, first.Wait(testwait.Timeout), "exit status 14", "the same node, while the survivor is down")

	// Without any data nobody founds.
	for _, p := range pods {
		p.loseData(t)
	}
	for _, p := range pods {
		p.start(t)
	}
	awaitAll("the key of a former member is left")
	first.assertNotFounded(t, "mount the data volumes")
}

func TestMistakesInThePeersSettings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	require.NoError(t, os.WriteFile(secret, []byte(strings.Repeat("s", 32)), 0o600))
	writeFile(t, filepath.Join(dir, "shared.owner"), []byte("b\n"))
	writeFile(t, filepath.Join(dir, "shared"), nil)
	writeFile(t, filepath.Join(dir, "key.owner"), []byte("b\n")) // from a start under a wrong name
	writeFile(t, filepath.Join(dir, "foreign"), nil)
	good := fmt.Sprintf("data: %[1]s/data\nlisten: %[2]s\npeer-listen: %[3]s\nnode-name: a\npeers: [a.bank:1, b.bank:1, c.bank:1]\n"+
		"peers-secret: %[1]s/secret\nseal-file: %[1]s/key\n", dir, testport.Reserve(t), testport.Reserve(t))
	check := func(text string) commandResult {
		file := filepath.Join(t.TempDir(), "gatehouse.yaml")
		writeFile(t, file, []byte(text))
		return gatehouse(t, "config", "check", file)
	}
	require.Zero(t, check(good).code, "exit code for a right file: %+v", check(good))

	for _, c := range []struct{ old, new, says string }{
		{", c.bank:1", "", "list 3, 5 or 7 nodes"},
		{"node-name: a", "node-name: d", "not that of exactly one of the peers"},
		{"peers-secret", "#", "needs peers-secret"},
		{"/secret", "/absent", "secret cannot be read"},
		{"seal-file", "#", "needs seal-file"},
		{"/key", "/data/key", "outside the data volume"},
		{"/key", "/shared", "a key volume of its own"},
		{"/key", "/foreign", "may belong to another node"},
	} {
		o := check(strings.Replace(good, c.old, c.new, 1))
		assert.Equal(t, 2, o.code, "exit code with %q for %q", c.new, c.old)
		assert.Contains(t, o.stderr, c.says)
	}
}
