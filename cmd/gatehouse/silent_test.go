package main_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/store/testtier"
)

const (
	// isolatedVariable passes TestMain's directory to a child of this test that has its own network namespace.
	isolatedVariable = "GATEHOUSE_TEST_ALONE"
	// noNetworkPrefix prefixes the line that explains why the test network cannot be created.
	noNetworkPrefix = "no wire: "
)

// A node, a verification and the command line run in a network with a default route and a name
// server. They send no packet, make no DNS query, and write no file except the data and the requested output.
func TestNothingLeavesTheMachine(t *testing.T) {
	testtier.Full(t)
	if os.Getenv(isolatedVariable) != "" {
		watchForTraffic(t)
		return
	}
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	c := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$", "-test.v")
	c.Env = append(os.Environ(), isolatedVariable+"="+filepath.Dir(binary), onnxtest.Variable+"=") // The runtime must really run.
	c.SysProcAttr = newNamespaces()
	out, err := c.CombinedOutput()
	if c.Process == nil {
		t.Skip("this machine gives a test no network of its own:", err)
	}
	if _, reason, ok := strings.Cut(string(out), noNetworkPrefix); ok {
		t.Skip("nothing can be recorded here:", reason)
	}
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "--- PASS: "+t.Name())
}

func watchForTraffic(t *testing.T) {
	w := startPacketCapture(t)
	// First check that a packet and a DNS query are detected.
	if sent := w.packets(t); len(sent) > 0 {
		t.Fatalf("before anything runs: %q", sent)
	}
	w.requireDNSIsCaptured(t)

	dir := t.TempDir()
	var watched []string
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "TMPDIR"} {
		path := filepath.Join(dir, name)
		// Creating an entry, even a temporary one, changes a directory's modification time.
		require.NoError(t, errors.Join(os.Mkdir(path, 0o700), os.Chtimes(path, logStart, logStart)))
		t.Setenv(name, path)
		watched = append(watched, path)
	}
	require.NoError(t, os.Unsetenv("ORT_DISABLE_TELEMETRY")) // it may be set in the caller's environment

	s := startNode(t)
	s.createClient(t, "branch", "operator")
	s.verify(t, "branch")
	// The telemetry client in some runtime versions first sends after ten seconds, and then repeatedly.
	end := time.After(time.Minute)
	for _, args := range [][]string{
		{"verify", "--document", passport, "--selfie", obama2}, {"document", "read", passport},
		{"face", "compare", obama, obama2}, {"face", "inspect", biden}, {"face", "embed", biden},
		{"models", "verify"}, {"specimen", "--portrait", obama, "--out", filepath.Join(dir, "specimen.png")}, {"version"},
	} {
		mustRun(t, args...)
	}
	<-end
	s.verify(t, "branch")
	s.stop(t)

	for _, packet := range w.packets(t) {
		t.Errorf("sent: %s", packet)
	}
	for _, path := range watched {
		i, err := os.Stat(path)
		require.NoError(t, err)
		left, err := os.ReadDir(path)
		assert.WithinDuration(t, logStart, i.ModTime(), 0, "ModTime: %v", left)
		assert.NoError(t, err, "%v", left)
	}
}

// Addresses for documentation (RFC 5737).
const (
	localAddress  = "192.0.2.1"
	nameServer    = "192.0.2.53"
	gateway       = "192.0.2.254"
	remoteAddress = "198.51.100.7" // behind the gateway
)

// packetCapture is the far end of this process's network: a socket that keeps each packet until it is read.
type packetCapture struct{ socket int }

// startPacketCapture creates the wire in this process's own network and mount namespaces. ARP and IPv6 are off, or the
// kernel would send packets by itself.
func startPacketCapture(t *testing.T) packetCapture {
	t.Helper()
	possible := func(err error) {
		t.Helper()
		require.NoError(t, err)
	}
	err := os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0)
	if !errors.Is(err, fs.ErrNotExist) { // a kernel without it
		possible(err)
	}
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin") // not in every user's PATH
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(`link set lo up
link add wire type veth peer name end
addr add ` + localAddress + `/24 dev wire
link set wire arp off up
link set end arp off up
route add default via ` + gateway + "\n")
	if out, err := ip.CombinedOutput(); err != nil {
		possible(fmt.Errorf("ip: %w: %s", err, out))
	}
	possible(syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	// Keep the host's services from answering DNS queries.
	for name, text := range map[string]string{"/etc/resolv.conf": "nameserver " + nameServer + "\n", "/etc/nsswitch.conf": "hosts: files dns\n"} {
		file := filepath.Join(t.TempDir(), "file")
		possible(os.WriteFile(file, []byte(text), 0o644))
		possible(syscall.Mount(file, name, "", syscall.MS_BIND, ""))
	}

	end, err := net.InterfaceByName("end")
	possible(err)
	all := uint16(unix.ETH_P_ALL<<8 | unix.ETH_P_ALL>>8) // network byte order
	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, int(all))
	possible(err)
	t.Cleanup(func() { unix.Close(socket) })
	possible(unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: all, Ifindex: end.Index}))
	return packetCapture{socket}
}

// next returns the next packet without its Ethernet header.
func (w packetCapture) next(t *testing.T) []byte {
	t.Helper()
	b := make([]byte, 1<<16)
	for {
		n, _, err := unix.Recvfrom(w.socket, b, 0)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		require.NoError(t, err)
		require.GreaterOrEqual(t, n, 14, "Recvfrom")
		return b[14:n]
	}
}

// packets returns the packets since the previous call, using a marker packet to find their end.
func (w packetCapture) packets(t *testing.T) (packets []string) {
	t.Helper()
	last := []byte("the last one")
	c, err := net.Dial("udp", remoteAddress+":9") // discard
	require.NoError(t, err)
	defer c.Close()
	_, err = c.Write(last)
	require.NoError(t, err)
	for {
		p := w.next(t)
		if bytes.HasSuffix(p, last) {
			return packets
		}
		packets = append(packets, fmt.Sprintf("%q", p))
	}
}

// requireDNSIsCaptured checks that a DNS query by the C library is detected.
func (w packetCapture) requireDNSIsCaptured(t *testing.T) {
	t.Helper()
	asks := exec.Command("getent", "ahostsv4", "gatehouse.example")
	require.NoError(t, asks.Start())
	for !bytes.Contains(w.next(t), []byte("gatehouse\x07example")) {
	}
	_ = asks.Process.Kill() // nobody answers
	_ = asks.Wait()
	w.packets(t)
}
