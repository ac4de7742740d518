package console_test

import (
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/chiptest"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The program, built as in a release, reads the independent chip through the real pcscd and Debian's virtual reader.
func TestProgramReadsThroughPCSCD(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	reader := startVirtualReader(t)
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p := newUser(t, n, home, "Otto", access.Operator)
	shown := p.submit(t, p.get(t, "/console/account").form(t, "/account/reader")).want(t, 200)
	program := startReaderProgram(t, n, reader.socket, find(t, shown.page, `id="pairing-code">([^<]+)`))
	program.hear(t, "Ready to read for Otto")

	pictured := appliancetest.Chip(t)
	portrait, err := pictured.Portrait()
	require.NoError(t, err)
	const lineLength = 44
	lines := string(pictured.Data[chip.DG1][len(pictured.Data[chip.DG1])-2*lineLength:])
	suite := chiptest.Suite{Curve: "brainpoolP256r1", Cipher: "AES-128"}
	passport := chiptest.Start(t, chiptest.Options{
		Document:           testissuer.Document{MRZ: []string{lines[:lineLength], lines[lineLength:]}, Portrait: portrait},
		PACE:               suite,
		ChipAuthentication: suite,
		Active:             "RSA-2048", // its answer needs an extended length
		Extended:           true,
	})

	at := p.askForChip(t, "K-1")
	program.hear(t, "no document is on the reader")
	p.get(t, at).has(t, "Put it on the reader").lacks(t, "program does not answer", "finds no reader")
	reader.put(t, passport)
	program.hear(t, "The chip was read")
	session := decided(t, home, at)
	assert.Equal(t, "approved", session.Text(t, "state"), "the state")
	assert.Regexp(t, `"cloning_excluded":\s*true`, string(session.Body), "the assurance")
	assert.Greater(t, reader.longest.Load(), int32(1000), "the longest answer")
	assert.Equal(t, 1, appliancetest.Counts(home.Leaves(t))["session.chip.read"], "the readings that it took")

	p.post(t, "/console/account/reader/unpair", nil).want(t, 303)
	program.hear(t, "no longer paired")
}

// startReaderProgram builds gatehouse-reader, starts it, and pastes a code.
func startReaderProgram(t *testing.T, n *appliancetest.Node, socket, code string) *process {
	t.Helper()
	dir := t.TempDir()
	program, ca := filepath.Join(dir, "gatehouse-reader"), filepath.Join(dir, "ca.pem")
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program, "gatehouse/cmd/gatehouse-reader")
	build.Env = append(os.Environ(), "GOFLAGS=-trimpath", "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NoError(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.Certificate(t).Raw}), 0o600))

	cmd := exec.Command(program, "--server", "https://"+n.Address(), "--ca", ca)
	cmd.Env = []string{"XDG_CONFIG_HOME=" + dir, "PCSCLITE_CSOCK_NAME=" + socket}
	cmd.Stdin = strings.NewReader(code + "\n")
	return startProcess(t, cmd)
}

// process is a program that ends with the test.
type process struct {
	id    int
	log   string // the file of its output
	ended chan struct{}
}

func startProcess(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	require.NoError(t, err)
	defer log.Close()
	cmd.Stdout = log
	cmd.Stderr = log
	require.NoError(t, cmd.Start())

	p := &process{id: cmd.Process.Pid, log: log.Name(), ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // its output says more
		close(p.ended)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		<-p.ended
	})
	return p
}

// hear waits until the process has printed a text.
func (p *process) hear(t *testing.T, text string) {
	t.Helper()
	said := func() string {
		b, err := os.ReadFile(p.log)
		require.NoError(t, err)
		return string(b)
	}
	testwait.Until(t, func() bool {
		select {
		case <-p.ended:
			return true
		default:
			return strings.Contains(said(), text)
		}
	}, func() string { return text + ", after\n" + said() })
	require.Contains(t, said(), text, "the output of a process that has ended")
}

// virtualReader is the test's own pcscd, with the driver vpcd.
type virtualReader struct {
	daemon  *process
	socket  string
	longest atomic.Int32 // of the card's answers
}

// vpcdPort is where the driver waits for a card.
const vpcdPort = 0x8c7b

// startVirtualReader skips the test if the machine cannot run pcscd apart from its own.
func startVirtualReader(t *testing.T) *virtualReader {
	t.Helper()
	const daemon, drivers = "/usr/sbin/pcscd", "/usr/lib/pcsc/drivers"
	driver, err := os.ReadFile(drivers + "/serial/libifdvpcd.so")
	help, _ := exec.Command(daemon, "--help").CombinedOutput() // it is empty if there is none
	if err != nil || len(help) == 0 {
		t.Skip("needs the packages pcscd and vsmartcard-vpcd")
	}
	dir, err := os.MkdirTemp("", "pcscd") // a socket's path must be short
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })

	// The paths of pcscd are fixed, and the driver listens on every address, so they get their own mounts and network. Without the
	// other drivers, pcscd leaves the machine's readers alone.
	apart := func(command ...string) *exec.Cmd {
		const script = `PATH=$PATH:/usr/sbin && ip link set lo up && mount -n -t tmpfs none ` + drivers + ` && mount -n --bind "$0" /run && exec "$@"`
		return exec.Command("unshare", append([]string{"--user", "--map-root-user", "--mount", "--net", "sh", "-c", script, dir}, command...)...)
	}
	if out, err := apart("true").CombinedOutput(); err != nil {
		t.Skipf("needs namespaces for users, mounts and the network: %v: %s", err, out)
	}

	config := fmt.Sprintf("FRIENDLYNAME \"Virtual\"\nDEVICENAME /dev/null:%#x\nLIBPATH /run/vpcd.so\nCHANNELID %#[1]x\n", vpcdPort)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "vpcd.so"), driver, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "reader.conf"), []byte(config), 0o600))
	command := []string{daemon, "--foreground", "--info", "--config", "/run/reader.conf"}
	if strings.Contains(string(help), "--disable-polkit") {
		command = append(command, "--disable-polkit")
	}
	r := &virtualReader{daemon: startProcess(t, apart(command...)), socket: filepath.Join(dir, "pcscd", "pcscd.comm")}
	r.daemon.hear(t, "daemon ready")
	return r
}

// put lays a card on the reader until the test ends. A process in the driver's network carries the bytes.
func (r *virtualReader) put(t *testing.T, card *chiptest.Chip) {
	t.Helper()
	script := fmt.Sprintf("exec 3<>/dev/tcp/127.0.0.1/%d; cat <&3 & exec cat >&3", vpcdPort)
	cmd := exec.Command("nsenter", "--target", fmt.Sprint(r.daemon.id), "--user", "--net", "--preserve-credentials", "bash", "-c", script)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		assert.NoError(t, in.Close())
		_ = cmd.Wait() // the card's answer may have been cut off; the other half ends with pcscd
	})
	go func() {
		for r.answer(out, in, card) == nil {
		}
	}()
}

// answer serves one message of the driver: two bytes of length, and a command or one byte that controls the card.
func (r *virtualReader) answer(from io.Reader, to io.Writer, card *chiptest.Chip) error {
	const getATR, contactless = 4, "\x3b\x80\x80\x01\x01"
	var length uint16
	if err := binary.Read(from, binary.BigEndian, &length); err != nil {
		return err
	}
	message := make([]byte, length)
	_, err := io.ReadFull(from, message)

	answer := []byte(contactless)
	switch {
	case err != nil:
	case len(message) != 1:
		answer, err = card.Transmit(message)
	case message[0] != getATR:
		return card.Reset()
	}
	if err != nil {
		return err
	}
	r.longest.Store(max(r.longest.Load(), int32(len(answer))))
	_, err = to.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
	return err
}
