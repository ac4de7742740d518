package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

// Profile holds a node's address and the credential to call it with. Only the file's owner may read it.
type Profile api.Profile

const (
	profileVariable    = "GATEHOUSE_PROFILE"
	apiVersionVariable = "GATEHOUSE_API_VERSION"
	// MaxProfile is the size limit of a profile, CA or key file. It is enough for a certificate chain.
	MaxProfile = 64 << 10
)

// NodeFlags holds the flags of every command that calls a node.
type NodeFlags struct {
	Profile, Server, CA, KeyFile, apiVersion string
	Version3                                 bool // set by chooseVersion

	clients []*client.Client  // created by Client, Each and All
	piped   map[string][]byte // what readOnce has read
}

func (n *NodeFlags) define(fs *flag.FlagSet) {
	fs.StringVar(&n.Profile, "profile", "", "`FILE` with server, CA and key (default: $"+profileVariable+", else ~/.config/gatehouse/client.json)")
	fs.StringVar(&n.Server, "server", "", "`URL` of the node, or several separated by commas. It overrides the profile's server, but not its API key")
	fs.StringVar(&n.CA, "ca", "", "trust this PEM `FILE` instead of the profile's CA")
	fs.StringVar(&n.KeyFile, "key-file", "", "read the API key from this `FILE` (- is stdin) instead of the profile")
	fs.StringVar(&n.apiVersion, "api-version", "",
		"use this API `VERSION`, 2 or 3; version 3 tells cancelled from expired (default: $"+apiVersionVariable+", else 2)")
}

// chooseVersion reads --api-version or its variable.
func (n *NodeFlags) chooseVersion() error {
	source, version := "--api-version", n.apiVersion
	if version == "" {
		source, version = apiVersionVariable, os.Getenv(apiVersionVariable)
	}
	if version != "" && version != "2" && version != "3" {
		return Usagef("%s must be 2 or 3, not %q", source, version)
	}
	n.Version3 = version == "3"
	return nil
}

// Path returns the profile's path, and whether the user chose it explicitly.
func (n *NodeFlags) Path() (string, bool, error) {
	if n.Profile != "" {
		return n.Profile, true, nil
	}
	if p := os.Getenv(profileVariable); p != "" {
		return p, true, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", false, fmt.Errorf("cannot locate the user's configuration directory: %w; name the profile with --profile FILE", err)
	}
	return filepath.Join(dir, "gatehouse", "client.json"), false, nil
}

// LoadProfile returns the profile with the flags applied. With both --server and --ca no profile is needed.
// If one exists, its key is still used: the user chose that node, and no other can present the certificate.
func (n *NodeFlags) LoadProfile() (p Profile, err error) {
	alone := n.Server != "" && n.CA != ""
	if n.Profile != "" || !alone || n.KeyFile == "" {
		path, named, err := n.Path()
		if err == nil {
			p, err = n.readProfile(path)
		}
		absent := !named && (path == "" || errors.Is(err, fs.ErrNotExist))
		switch {
		case err == nil, alone && absent:
		case absent && path != "":
			return p, fmt.Errorf("%w: there is no profile %s; create one with 'gatehouse setup' or 'gatehouse client create --out', or name one with --profile",
				ErrSignedOut, path)
		default:
			return p, err
		}
	}
	if n.Server != "" {
		p = p.withServers(n.Server)
	}
	if n.CA != "" {
		ca, err := n.readOnce(n.CA)
		if err != nil {
			return p, err
		}
		p.CA, p.Nodes = string(ca), nil
	}
	if n.KeyFile != "" {
		key, err := n.readOnce(n.KeyFile)
		if err != nil {
			return p, err
		}
		if p.Key = strings.TrimSpace(string(key)); p.Key == "" {
			return p, Refusef(n.KeyFile, "the file contains no key; put the API key on its first line")
		}
		if strings.ContainsRune(p.Key, 0) {
			return p, Refusef(n.KeyFile, "the file is not text; save the API key as UTF-8")
		}
	}
	return p, nil
}

// Client returns an API client for the profile.
func (n *NodeFlags) Client() (*client.Client, error) {
	p, err := n.LoadProfile()
	if err != nil {
		return nil, err
	}
	config := p.Config()
	config.Version3 = n.Version3
	node, err := client.New(config)
	if err == nil {
		n.clients = append(n.clients, node)
	}
	return node, err
}

// TrialNotice follows the text of every command that a trial has answered.
const TrialNotice = "gatehouse: this cluster is a trial, and not for real customers\n"

// NoteTrial prints TrialNotice if it applies. It goes to stderr, so that a pipe gets only the result.
func (c *Call) NoteTrial() {
	if !c.JSON && !c.JSONL && slices.ContainsFunc(c.Node.clients, (*client.Client).IsTrial) {
		fmt.Fprint(c.Err, TrialNotice)
	}
}

// IsSet reports whether any of the flags was given.
func (n *NodeFlags) IsSet() bool {
	return n.Profile != "" || n.Server != "" || n.CA != "" || n.KeyFile != "" || n.apiVersion != ""
}

// Close closes the connections that the command has left open, which would pile up in a process
// that runs many commands.
func (n *NodeFlags) Close() {
	for _, node := range n.clients {
		node.CloseIdleConnections()
	}
}

// Server is one server of a profile, with a client that calls only that server.
type Server struct {
	Address string
	*client.Client
}

// NamedServers returns the servers in the profile's Server field.
func (n *NodeFlags) NamedServers() ([]Server, error) {
	p, err := n.LoadProfile()
	if err != nil {
		return nil, err
	}
	return n.connect(&p, p.Server)
}

// AllServers returns the named servers and the other nodes saved in the profile.
func (n *NodeFlags) AllServers() ([]Server, error) {
	p, err := n.LoadProfile()
	if err != nil {
		return nil, err
	}
	return n.connect(&p, p.servers())
}

// connect returns one client for each of the comma-separated servers.
func (n *NodeFlags) connect(p *Profile, servers string) (all []Server, err error) {
	for address := range strings.SplitSeq(servers, ",") {
		one := p.withServers(strings.TrimSpace(address))
		node, err := one.Client()
		if err != nil {
			return nil, err
		}
		n.clients = append(n.clients, node)
		all = append(all, Server{one.Server, node})
	}
	return all, nil
}

// servers returns the addresses of all known servers, separated by commas.
func (p *Profile) servers() string {
	all := p.Server
	for _, n := range p.Nodes {
		if !slices.Contains(strings.Split(all, ","), n.Server) {
			all += "," + n.Server
		}
	}
	return all
}

// withServers returns a profile that calls only servers, and trusts every known node's certificate.
func (p *Profile) withServers(servers string) Profile {
	one := Profile{Server: servers, CA: p.CA, Key: p.Key}
	for _, n := range p.Nodes {
		one.CA += "\n" + n.Certificate
	}
	return one
}

func (p *Profile) Client() (*client.Client, error) { return client.New(p.Config()) }

// Config returns the settings of a client that may call, and therefore trusts, every known node.
func (p *Profile) Config() client.Config {
	all := p.withServers(p.servers())
	return client.Config{Server: all.Server, CA: []byte(all.CA), Key: p.Key}
}

func (n *NodeFlags) readProfile(path string) (p Profile, err error) {
	st, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return p, Refusef(path, "%w; 'gatehouse setup' creates one", fs.ErrNotExist)
	}
	if err == nil && st.Mode().IsRegular() && st.Mode().Perm()&0o077 != 0 {
		return p, Refusef(path, "the file's mode is %04o, so other users may be able to read its key; run chmod 600 on it", st.Mode().Perm())
	}
	b, err := n.readOnce(path)
	if err != nil {
		return p, err
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil || d.More() {
		// Omit the cause, which may quote the key.
		return p, Refusef(path, "the file is not a profile (JSON with server, ca and key); create one with 'gatehouse setup'")
	}
	return p, nil
}

// readOnce reads a profile, CA or key file. It remembers stdin and pipes, which would be empty for a command's second client.
func (n *NodeFlags) readOnce(name string) ([]byte, error) {
	if b, ok := n.piped[name]; ok {
		return b, nil
	}
	b, err := ReadText(name, MaxProfile)
	if err != nil {
		return nil, err
	}
	if st, err := os.Stat(name); name == "-" || err == nil && !st.Mode().IsRegular() {
		if n.piped == nil {
			n.piped = map[string][]byte{}
		}
		n.piped[name] = b
	}
	return b, nil
}

// UnwrapPathError returns the cause of a file error, without the file's name.
func UnwrapPathError(err error) error {
	if p := (*fs.PathError)(nil); errors.As(err, &p) {
		return p.Err
	}
	return err
}

// PrivateFile is an atomically written file that only its owner can read. It is created before its content is
// requested, because a key is returned only once.
type PrivateFile struct {
	path  string
	force bool
	Temp  *os.File
}

// CheckNotExist returns an error if path exists. It is for files that no flag can overwrite.
func CheckNotExist(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return Refusef(path, "the file already exists and is not overwritten; name another file")
	}
	return nil
}

func NewPrivateFile(path string, force bool) (*PrivateFile, error) {
	if _, err := os.Lstat(path); err == nil && !force {
		return nil, Refusef(path, "the file already exists; name another file, or overwrite it with --force")
	}
	dir := filepath.Dir(path)
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		var f *os.File
		if f, err = os.CreateTemp(dir, ".gatehouse-*"); err == nil { // its mode is 0600
			return &PrivateFile{path, force, f}, nil
		}
	}
	return nil, Refusef(path, "the file cannot be written: %w; choose a directory that is writable", UnwrapPathError(err))
}

// Discard removes the temporary file.
func (f *PrivateFile) Discard() {
	f.Temp.Close()
	os.Remove(f.Temp.Name())
}

// Commit writes b and gives the file its final name. Without force it fails if the file exists.
func (f *PrivateFile) Commit(b []byte) error {
	_, err := f.Temp.Write(b)
	if err == nil {
		err = f.Temp.Sync()
	}
	if err == nil && f.force {
		err = os.Rename(f.Temp.Name(), f.path)
	} else if err == nil {
		err = os.Link(f.Temp.Name(), f.path)
	}
	if err != nil {
		var link *os.LinkError // unwrap it to hide the temporary file's name
		if errors.As(err, &link) {
			err = link.Err
		}
		return fmt.Errorf("%s cannot be written: %w", f.path, UnwrapPathError(err))
	}
	return nil
}

func (f *PrivateFile) CommitProfile(p Profile) error {
	b, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return fmt.Errorf("%s cannot be written: %w", f.path, err)
	}
	return f.Commit(append(b, '\n'))
}
