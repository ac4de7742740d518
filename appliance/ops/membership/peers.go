package membership

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gatehouse/store/textfile"
)

const (
	// minPeersSecret is in characters. A server that poses as a peer gets a proof, against which it can try guesses at leisure.
	minPeersSecret = 32
	maxPeersSecret = 4 << 10
)

// Peers are the nodes of a cluster that starts from one configuration. They invite each other with a shared secret, where an
// administrator would otherwise carry a token. The zero value is a node that is not in that mode.
type Peers struct {
	Addresses  []string // of the peer ports; only the first may found the cluster
	SecretFile string
}

// IsSet reports whether the node starts from a list of peers.
func (p Peers) IsSet() bool { return len(p.Addresses) > 0 }

// Check returns an error unless every peer can get a vote, and can be told from the others.
func (p Peers) Check() error {
	for i, address := range p.Addresses {
		if !isDialable(address) {
			return fmt.Errorf("%q must be one HOST:PORT that the other nodes can reach", address)
		}
		if slices.Contains(p.Addresses[:i], address) {
			return fmt.Errorf("%s is listed twice", address)
		}
	}
	if n := len(p.Addresses); n != 3 && n != 5 && n != 7 {
		return fmt.Errorf("list 3, 5 or 7 nodes, including this one, and not %d: the number of voters is odd", n)
	}
	return nil
}

// isDialable reports whether an address names one host and one port.
func isDialable(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
		return false
	}
	isList := strings.ContainsAny(host, ", ")
	return host != "" && !isList && !net.ParseIP(host).IsUnspecified()
}

// Find returns the address of the one peer whose host has this name, in full or as its first label.
func (p Peers) Find(name string) (address string, found bool) {
	matches := slices.DeleteFunc(slices.Clone(p.Addresses), func(address string) bool {
		host, _, _ := net.SplitHostPort(address)
		return !strings.EqualFold(host, name) && !strings.EqualFold(PeerName(address), name)
	})
	if len(matches) != 1 || name == "" {
		return "", false
	}
	return matches[0], true
}

// PeerName returns the first label of an address's host, or "" if the host is an IP address.
func PeerName(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if net.ParseIP(host) != nil {
		return ""
	}
	label, _, _ := strings.Cut(host, ".")
	return label
}

// ReadSecret returns the shared secret. Each use reads the file, so that replacing it rotates the secret.
func (p Peers) ReadSecret() ([]byte, error) {
	f, err := os.OpenFile(p.SecretFile, os.O_RDONLY|unix.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return nil, fmt.Errorf("the peers' secret cannot be read: %w", err)
	}
	defer f.Close()

	switch info, err := f.Stat(); {
	case err != nil || !info.Mode().IsRegular() || info.Size() > maxPeersSecret:
		return nil, fmt.Errorf("%s is not a file with the peers' secret: make one with 'openssl rand -hex 32'", p.SecretFile)
	case info.Mode().Perm()&0o007 != 0:
		return nil, fmt.Errorf("every user can access the peers' secret: run 'chmod o= %s', or mount it with the mode 0440", p.SecretFile)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxPeersSecret))
	if err != nil {
		return nil, fmt.Errorf("the peers' secret cannot be read: %w", err)
	}
	secret := bytes.TrimSpace(textfile.DecodeSecret(text))
	if len(secret) < minPeersSecret {
		return nil, fmt.Errorf("the peers' secret in %s has fewer than %d characters: make one with 'openssl rand -hex 32'", p.SecretFile, minPeersSecret)
	}
	return secret, nil
}
