package appliance

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/membership"
	"gatehouse/ui/document"
)

// SettingError is a problem with one setting of a node.
type SettingError struct {
	Setting string // flag name in 'gatehouse run'
	Err     error
}

func (e *SettingError) Error() string { return e.Err.Error() }

func (e *SettingError) Unwrap() error { return e.Err }

type settingErrors []*SettingError

// add records err, unless it is nil.
func (s *settingErrors) add(setting string, err error) {
	if err != nil {
		*s = append(*s, &SettingError{setting, err})
	}
}

// Preflight reports why Open would fail with this configuration, and warns about what would not work after a
// successful start. It writes nothing and takes neither a port nor the lock, so it can run while the node
// does. Permissions are checked for the calling user.
func (c Config) Preflight() (refusals, warnings []*SettingError) {
	c.Now = time.Now
	node, all := c.validate()
	// Open skips these checks, because the kernel and the cluster report the same errors more reliably.
	all = append(all, c.checkPortsFree()...)
	if node != nil {
		all = append(all, c.checkUniqueMember(node)...)
	}
	return all, c.collectWarnings(node)
}

// HasRun reports whether a node has already been started in the data directory.
func (c *Config) HasRun() bool {
	_, err := os.Stat(filepath.Join(c.Data, "state.db"))
	return c.Data != "" && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ENOTDIR)
}

// validate checks the settings and the files that they name, for both Open and Preflight. It
// fills in the settings that the node remembers, and returns node.json if there is one.
func (c *Config) validate() (*datadir.NodeFile, settingErrors) {
	var all settingErrors
	var node *datadir.NodeFile
	err := checkDataDir(c.Data)
	standby := datadir.IsStandby(c.Data)                          // it has its keys, and will be a node with these settings
	unfinished := c.Peers.IsSet() && datadir.IsUnfinished(c.Data) // AwaitCluster repeats a join, and waits for a restore
	if err == nil && !standby && !unfinished {
		node, err = datadir.ReadNode(c.Data)
	}
	all.add("data", err)
	if c.Peers.IsSet() {
		all = append(all, c.checkPeers(node)...)
	}
	if node != nil {
		c.Peer, c.PeerListen, c.Name = cmp.Or(c.Peer, node.Peer), cmp.Or(c.PeerListen, node.PeerListen), cmp.Or(c.Name, node.Name)
	} else if err == nil && !standby && !c.Peers.IsSet() {
		all.add("seal-file", c.checkFirstKeyFile())
	}
	if cert, exists := c.apiCertificate(); exists && (c.Certificate != "" || err == nil) {
		_, err := cert.Get(nil)
		setting := "certificate"
		if missing := (*fs.PathError)(nil); errors.As(err, &missing) && missing.Path == c.Key {
			setting = "key"
		}
		all.add(setting, err)
	}
	if c.HSM.IsSet() {
		all.add("hsm-library", c.HSM.Validate())
	}
	all = append(all, c.checkAddresses()...)
	all = append(all, c.Capture.validate()...)
	all.add("demo", c.checkDemo(node))
	_, err = forwarding.ParseSinks(c.Forward)
	all.add("forward", err)
	if c.WebhookAuthority != "" {
		all.add("webhook-ca", egress.CheckAuthority(c.WebhookAuthority))
	}
	return node, all
}

// checkDataDir checks that dir is a writable directory, or can be created.
func checkDataDir(dir string) error {
	existing := dir
	info, err := os.Stat(existing)
	for errors.Is(err, fs.ErrNotExist) && existing != filepath.Dir(existing) {
		if _, err := os.Lstat(existing); err == nil {
			return fmt.Errorf("%s is a symbolic link to something that does not exist", existing)
		}
		existing = filepath.Dir(existing)
		info, err = os.Stat(existing)
	}
	switch {
	case err != nil:
		return datadir.ExplainPermissionError(dir, err)
	case !info.IsDir():
		return fmt.Errorf("%s is a file, not a directory", existing)
	}
	err = unix.Access(existing, unix.W_OK|unix.X_OK)
	switch {
	case err == nil:
		return nil
	case existing != dir:
		return fmt.Errorf("%s cannot be created: %w: create it for the node's user; for the service, 'gatehouse install' does that", dir, err)
	}
	return datadir.ExplainPermissionError(dir, &fs.PathError{Op: "write to", Path: dir, Err: err})
}

// checkFirstKeyFile checks that the first start can create its key file.
func (c *Config) checkFirstKeyFile() error {
	path, err := datadir.KeyFilePath(c.SealFile, filepath.Clean(c.Data))
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(c.Data+"/", dir+"/") {
		return nil // it is created with the data directory
	}
	return datadir.CheckNewKeyFile(path)
}

// checkUniqueMember checks that no other member has the node's name or peer address, according to the node's
// last known member list.
func (c *Config) checkUniqueMember(node *datadir.NodeFile) (all settingErrors) {
	directory, err := membership.OpenDirectory(filepath.Join(c.Data, "peer"), c.Log)
	if err != nil {
		all.add("data", err)
		return all
	}
	for _, m := range directory.All() {
		if m.Removed || m.Node == node.Node {
			continue
		}
		if c.Name != "" && m.Name == c.Name {
			all.add("node-name", fmt.Errorf("another node of the cluster is named %s: choose another name", c.Name))
		}
		if c.Peer != "" && m.Address == c.Peer {
			all.add("peer", fmt.Errorf("%s is the address of %s: use this server's own address", c.Peer, directory.Name(m.Node)))
		}
	}
	return all
}

// collectWarnings returns the problems that let the node start but keep it from working fully.
func (c *Config) collectWarnings(node *datadir.NodeFile) (all settingErrors) {
	if err := unix.Access(c.HSM.Library, unix.R_OK); err != nil && c.HSM.Library != "" {
		all.add("hsm-library", fmt.Errorf("the library %s cannot be read: %w: the node cannot use its HSM", c.HSM.Library, err))
	}
	if _, err := c.HSM.PINWritten(); err != nil && c.HSM.IsSet() {
		all.add("hsm-pin-file", fmt.Errorf("%w: the node cannot log in to its HSM", err))
	}
	if node != nil && c.Peers.IsSet() {
		if _, err := c.Peers.ReadSecret(); err != nil {
			all.add("peers-secret", fmt.Errorf("%w; this node cannot admit a peer that has lost its data", err))
		}
	}
	if node != nil && c.SealFile != "" && !c.HSM.IsSet() {
		if err := unix.Access(c.SealFile, unix.R_OK); err != nil {
			all.add("seal-file", fmt.Errorf("the key file %s cannot be read: %w: the node may start sealed", c.SealFile, err))
		}
	}
	if cert, exists := c.apiCertificate(); exists {
		if end := cert.Expiry(); !end.IsZero() && end.Before(c.Now()) {
			all.add("certificate", fmt.Errorf("%s expired on %s: clients will reject it", cert.File(), end.Format(time.DateOnly)))
		}
		if names := c.missingNames(cert); len(names) > 0 {
			all.add("name", fmt.Errorf("the node's certificate does not include %s: see 'gatehouse manual docs/operations/configure.md'",
				strings.Join(names, ", ")))
		}
	}
	all = append(all, c.Capture.warnings(c.Now())...)
	for _, err := range document.NewFonts(c.Font, c.FontsDir).Problems() {
		all.add("fonts-dir", err)
	}
	sinks, _ := forwarding.ParseSinks(c.Forward) // validate reports the error
	for _, sink := range sinks {
		if err := sink.CheckFiles(); err != nil {
			all.add("forward", fmt.Errorf("nothing can be forwarded to %s: %w", sink.Name, err))
		}
	}
	return all
}
