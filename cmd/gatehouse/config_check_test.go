package main_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// keyPair writes a self-signed certificate and its key into dir.
func keyPair(t *testing.T, dir, name string) (certFile, keyFile string) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	certFile, keyFile = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key")
	require.NoError(t, errors.Join(certErr, keyErr, os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o644),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600)))
	return certFile, keyFile
}

func TestConfigCheckRefusesWhatRunRefuses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	files := t.TempDir()
	cert, key := keyPair(t, files, "a")
	_, otherKey := keyPair(t, files, "b")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	const anyPort = "listen: 127.0.0.1:0\n"
	for _, c := range []struct{ name, text, line, says string }{
		{"no certificate", anyPort + "certificate: " + cert + "x\nkey: " + key, "3", "no such file"},
		{"no key", anyPort + "certificate: " + cert + "\nkey: " + key + "x", "4", "no such file"},
		{"another key", anyPort + "certificate: " + cert + "\nkey: " + otherKey, "3", "does not match"},
		{"peer on the API's port", "listen: 0.0.0.0:1999\npeer: 127.0.0.1:1999", "3", "both use port 1999"},
		{"console on the API's port", "listen: 127.0.0.1:1999\nconsole: 127.0.0.1:1999", "3", "both use port 1999"},
		{"port in use", "listen: " + taken.Addr().String(), "2", "in use"},
		{"address of another server", "listen: 203.0.113.7:8443", "2", "does not have that address"},
		{"sink twice", anyPort + "forward: [file:///x/log, file:///x//log]", "3", "appears twice"},
		{"key file exists", anyPort + "seal-file: " + key, "3", "already exists"},
		{"no folder for the key file", anyPort + "seal-file: " + files + "/none/key", "3", "cannot be created"},
		{"no model pack", anyPort + "models: " + files + "/none", "3", "model pack"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			file := saveFile(t, "gatehouse.yaml", []byte("data: "+dir+"/data\n"+c.text+"\n"))
			gatehouse(t, "config", "check", file, "--json").assertProblem(t, 2, file, file+":"+c.line+":", c.says)
			left, err := os.ReadDir(dir)
			require.NoError(t, err)
			assert.Empty(t, left, "left")
			mustRun(t, "config", "check", file, "--syntax-only")
			code := 1 // unlike 2, it lets the service manager try again
			if c.name == "key file exists" {
				code = 12
			}
			gatehouse(t, "run", "--config", file, "--json").assertProblem(t, code, "", c.says)
		})
	}
}

func TestConfigCheckOfGPUs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := saveFile(t, "gatehouse.yaml", []byte("data: "+dir+"/data\nlisten: 127.0.0.1:0\ndevice: cuda:200\nruntime: "+dir+"/none\n"))
	o := gatehouse(t, "config", "check", file)
	_, notWSL := os.Stat("/dev/dxg")
	assert.Equal(t, 2, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, ":4:10: runtime")
	if notWSL != nil {
		assert.Contains(t, o.stderr, ":3:9: device: there is no cuda:200")
	}
}

// A damaged font is named, by the check and in the node's log, but does not keep the node from starting.
func TestConfigWithADamagedFont(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	fonts := filepath.Dir(saveFile(t, "damaged.ttf", []byte("not a font")))
	file := saveFile(t, "gatehouse.yaml", []byte("data: "+t.TempDir()+"/data\nlisten: 127.0.0.1:0\nfonts-dir: "+fonts+"\n"))
	o := gatehouse(t, "config", "check", file)
	assert.Zero(t, o.code, "exit code: %+v", o)
	o.assertErrorLine(t, "warning", "gatehouse.yaml:3:", "damaged.ttf")
	s := startNode(t, "--fonts-dir", fonts)
	s.stop(t)
	if log := s.log.String(); !strings.Contains(log, "damaged.ttf") {
		t.Errorf("the log does not name the font: %s", log)
	}
}

func TestConfigTypos(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, c := range []struct{ text, at, says string }{
		{"applicant-days: 030", "2:17", "octal number, 24"},
		{"applicant-days: 090", "2:17", "write 90"},
		{"name: a.example, b.example", "2:7", "one value"},
		{"name: a.example,b.example", "2:7", "one name"},
		{"forward: file:///a,file:///b", "2:10", "one value"},
		{"  --listen 0.0.0.0:8443", "2:3", "continues the value above"},
		{"name: https://idv.bank.example:8443", "2:7", "without https://"},
		{"node-name: “server-1”", "2:12", "curly quotes"},
		{"seal-file: “/key”", "2:12", "curly quotes"},
		{"name: ${HOSTNAME}", "2:7", "not expanded"},
		{"node-name: server-1\u200b", "2:12", "invisible"},
		{"node-name: ~", "2:12", "remove the line"},
		{"node-name: a# the first", "2:12", "comment"},
		{"name:\n\t- a.example", "3:1", "tab"},
		{"# Z\xfcrich", "2:4", "UTF-8"},
		{"listen:0.0.0.0:8443\nqueue: 1", "2:8", "'listen: 0.0.0.0:8443'"},
		{"listen = 0.0.0.0:8443", "2:1", "'listen: 0.0.0.0:8443'"},
		{"--listen 0.0.0.0:8443", "2:1", "'listen: 0.0.0.0:8443'"},
		{" listen: 0.0.0.0:8443", "2:1", "is indented"},
		{"```", "2:1", "Markdown"},
		{"LISTEN: 0.0.0.0:8443", "2:1", `did you mean "listen"`},
	} {
		t.Run(c.text, func(t *testing.T) {
			file := saveFile(t, "gatehouse.yaml", []byte("data: /nowhere/data\n"+c.text+"\n"))
			gatehouse(t, "config", "check", file, "--json").assertProblem(t, 2, file, ":"+c.at+": ", c.says)
			gatehouse(t, "run", "--config", file, "--json").assertProblem(t, 2, file, ":"+c.at+": ", c.says)
		})
	}
	good := "data: /srv/my data # comment\r\nqueue: 007\r\nnode-name: Zürich 1\r\nname: ['*.bank.example', '::1', idv_1]\r\n"
	mustRun(t, "config", "check", "--syntax-only", saveFile(t, "good.yaml", []byte("\ufeff"+good)))
}

// The check works beside a running node. A node that has run starts with a file that release
// 0.3.0 misread, reads it the same way, and says so.
func TestConfigOfAnExistingNode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--listen", testport.Reserve(t))
	text := fmt.Sprintf("data: %s\nlisten: %s\n", s.Data, strings.TrimPrefix(s.Address, "https://"))
	o := gatehouse(t, "config", "check", saveFile(t, "running.yaml", []byte(text+"forward: file:///nowhere/log\n")))
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "no mistakes")
	o.assertErrorLine(t, "warning", "running.yaml:3:", "nothing can be forwarded")
	s.stop(t)

	file := saveFile(t, "octal.yaml", []byte(text+"applicant-days: 030\n"))
	gatehouse(t, "config", "check", file, "--json").assertProblem(t, 2, file, "octal")
	shown := decodeOne[map[string]struct{ Values []string }](t, gatehouse(t, "config", "show", file, "--json").stdout)
	got := shown["applicant-days"].Values
	assert.Equal(t, []string{"24"}, got, "applicant-days is %q", got)
	s.Flags = []string{"--config", file}
	s.start(t)
	s.stop(t)
	if log := s.log.String(); !strings.Contains(log, "octal.yaml:3:17") {
		t.Errorf("the log does not name the mistake: %s", log)
	}
}

// A key that the node's user cannot read is a mistake, even if root checks.
func TestConfigCheckUsesTheNodesPermissions(t *testing.T) {
	t.Parallel()
	dir, err := publicDir()
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	cert, key := keyPair(t, dir, "a")
	data := filepath.Join(dir, "data")
	err = errors.Join(os.Mkdir(data, 0o700), os.Chmod(key, 0))
	if os.Getuid() == 0 {
		err = errors.Join(err, os.Chown(data, 65534, 65534))
	}
	require.NoError(t, err)
	text := fmt.Sprintf("data: %s\nseal-file: %[1]s/key\nlisten: 127.0.0.1:0\ncertificate: %s\nkey: %s\n", data, cert, key)
	file := saveFile(t, "gatehouse.yaml", []byte(text))
	gatehouse(t, "config", "check", file, "--json").assertProblem(t, 2, file, ":5:6: key", "permission denied")
}

func TestMistakesInWorkersAndDevices(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	common := "data: " + t.TempDir() + "/data\nlisten: 127.0.0.1:0\n"
	says := func(code int, want, settings string, args ...string) {
		t.Helper()
		o := gatehouse(t, append(args, saveFile(t, "gatehouse.yaml", []byte(common+settings)))...)
		assert.Equal(t, code, o.code, "%s does not say %q: exit code: %+v", args, want, o)
		assert.Contains(t, o.stdout+o.stderr, want, "%s does not say %q", args, want)
	}
	says(2, ":3:10: workers must be 1 to 1024", "workers: 1025\n", "config", "check")
	says(1, "runtime is not set", "device: cuda:0\n", "doctor", "--config")
	says(2, "this is not a CUDA pack", "device: cuda:0\nruntime: "+saveFile(t, "other.pack", []byte("text"))+"\n", "config", "check")
}
