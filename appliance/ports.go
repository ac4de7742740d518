package appliance

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/datadir"
)

// endpoint is a listen address with the name of the setting that configures it.
type endpoint struct {
	setting string
	*net.TCPAddr
}

// endpoints resolves the addresses on which the node listens.
func (c *Config) endpoints() (all []endpoint, errs settingErrors) {
	addresses := [][2]string{{"listen", c.Listen}, {"console", c.Console}, {"capture", c.Capture.Listen}}
	if c.Peer != "" {
		host, port, err := net.SplitHostPort(c.Peer)
		switch {
		case err != nil || host == "" || port == "" || port == "0" || net.ParseIP(host).IsUnspecified():
			errs.add("peer", fmt.Errorf("%w: other nodes cannot reach this one at --peer %q", datadir.ErrData, c.Peer))
		case c.PeerListen != "":
			addresses = append(addresses, [2]string{"peer-listen", c.PeerListen})
		default:
			addresses = append(addresses, [2]string{"peer", c.Peer})
		}
	}
	for _, a := range addresses {
		if a[1] == "" {
			continue
		}
		resolved, err := net.ResolveTCPAddr("tcp", a[1])
		if err != nil {
			errs.add(a[0], fmt.Errorf("cannot listen on %s: %w", a[1], err))
			continue
		}
		all = append(all, endpoint{a[0], resolved})
	}
	return all, errs
}

// checkAddresses checks that the node's addresses belong to this server and do not collide.
func (c *Config) checkAddresses() settingErrors {
	all, errs := c.endpoints()
	for i, e := range all {
		if isNonLocal(e.IP) {
			remedy := "use a local address, or 0.0.0.0"
			if e.setting == "peer" {
				remedy = "use a local address, or also set --peer-listen"
			}
			errs.add(e.setting, fmt.Errorf("cannot listen on %s: this server does not have that address: %s", e, remedy))
		}
		if j := slices.IndexFunc(all[:i], func(o endpoint) bool { return addressesConflict(e.TCPAddr, o.TCPAddr) }); j >= 0 {
			errs.add(e.setting, fmt.Errorf("--%s and --%s both use port %d: use different ports", all[j].setting, e.setting, e.Port))
		}
	}
	return errs
}

func isWildcard(ip net.IP) bool { return ip == nil || ip.IsUnspecified() }

// addressesConflict reports whether two listen addresses conflict.
func addressesConflict(a, b *net.TCPAddr) bool {
	return a.Port != 0 && a.Port == b.Port && (isWildcard(a.IP) || isWildcard(b.IP) || a.IP.Equal(b.IP) && a.Zone == b.Zone)
}

// isNonLocal reports whether the kernel refuses ip as a local address. Unlike the list of interfaces, this
// allows for floating addresses (ip_nonlocal_bind).
func isNonLocal(ip net.IP) bool {
	if isWildcard(ip) {
		return false
	}
	family, address := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Addr: [16]byte(ip.To16())})
	if v4 := ip.To4(); v4 != nil {
		family, address = unix.AF_INET, &unix.SockaddrInet4{Addr: [4]byte(v4)}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return errors.Is(err, unix.EAFNOSUPPORT)
	}
	defer unix.Close(fd)
	// With this option, bind checks the address without taking a port.
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1) == nil && errors.Is(unix.Bind(fd, address), unix.EADDRNOTAVAIL)
}

// checkPortsFree predicts from /proc whether the node can bind its ports. If the node is running, its user's
// sockets are assumed to be the node's, which a restart frees.
func (c *Config) checkPortsFree() (errs settingErrors) {
	all, _ := c.endpoints() // checkAddresses reports the errors
	sockets, running := listeningSockets(), isLocked(filepath.Join(c.Data, "lock"))
	for _, e := range all {
		i := slices.IndexFunc(sockets, func(s socket) bool { return addressesConflict(e.TCPAddr, s.address) })
		switch {
		case i >= 0 && running && sockets[i].uid == os.Getuid():
		case i >= 0:
			errs.add(e.setting, fmt.Errorf("port %d is in use by another program (user id %d): stop it, or choose another port", e.Port, sockets[i].uid))
		case e.Port != 0 && e.Port < firstUnprivilegedPort() && os.Getuid() != 0:
			errs.add(e.setting, fmt.Errorf("only root may listen on port %d: choose port %d or higher", e.Port, firstUnprivilegedPort()))
		}
	}
	return errs
}

type socket struct {
	address *net.TCPAddr
	uid     int
}

// listeningSockets lists the TCP sockets that listen on this server, as far as /proc shows them.
func listeningSockets() (all []socket) {
	const stateListen = "0A"
	for line := range strings.Lines(readProc("net/tcp") + readProc("net/tcp6")) {
		fields := strings.Fields(line)
		if len(fields) < 8 || fields[3] != stateListen {
			continue
		}
		hexIP, hexPort, _ := strings.Cut(fields[1], ":")
		ip, ipErr := hex.DecodeString(hexIP)
		port, portErr := strconv.ParseUint(hexPort, 16, 16)
		uid, uidErr := strconv.Atoi(fields[7])
		if cmp.Or(ipErr, portErr, uidErr) != nil || len(ip)%4 != 0 {
			continue
		}
		for word := range slices.Chunk(ip, 4) { // the kernel prints each 4-byte word as a number in host byte order
			binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
		}
		all = append(all, socket{&net.TCPAddr{IP: ip, Port: int(port)}, uid})
	}
	return all
}

// isLocked reports whether a process has locked the file. Trying the lock instead could make
// a node fail that starts at the same moment.
func isLocked(path string) bool {
	var st unix.Stat_t
	return unix.Stat(path, &st) == nil && strings.Contains(readProc("locks"), fmt.Sprintf(":%d ", st.Ino))
}

// firstUnprivilegedPort returns the lowest port that any user may listen on, or 0 if it is unknown.
func firstUnprivilegedPort() int {
	port, _ := strconv.Atoi(strings.TrimSpace(readProc("sys/net/ipv4/ip_unprivileged_port_start")))
	return port
}

// readProc returns a file below /proc, or nothing if this system hides it.
func readProc(name string) string {
	b, _ := os.ReadFile("/proc/" + name)
	return string(b)
}
