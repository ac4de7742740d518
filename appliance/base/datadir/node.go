// Package datadir describes a node's data directory: node.json, the marker files of unfinished
// work, and the first key file. The running node and the offline tools share it.
package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
	"gatehouse/store/id"
)

// ErrData is returned if the data directory cannot be used as it is.
var ErrData = errors.New("the data directory cannot be used")

// NodeFormat is the format version of node.json.
const NodeFormat = 1

// DetachedFormat marks a restored directory that has not taken ownership of its backup. The format number
// differs only so that 0.3.0 refuses the directory: that release would write to the backup and lock the
// production cluster out of it.
const DetachedFormat = 2

// JoinMarker is a file that exists while a node joins a cluster.
const JoinMarker = "joining"

// RestoreMarker is a file that exists while a backup is being restored.
const RestoreMarker = "restoring"

// HSMLoginFile is the file that remembers failed HSM logins. It outlives a failed restore or join, so that repeating
// one cannot lock the token.
const HSMLoginFile = "hsm-logins.json"

// LostFound is the root-owned directory that exists if the data directory is a volume of its own.
const LostFound = "lost+found"

// NodeFile is the content of node.json, which identifies the node that owns the data directory.
type NodeFile struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	UID     int    `json:"uid"` // user who last started the node
	// SealFile is the path of the first key file. It is recorded before the file is created, so that an
	// interrupted first start can find the file again.
	SealFile string `json:"first_seal_file"`
	// Peer is the address at which other members reach the node, and PeerListen is the address it listens on
	// for them. Both are empty on a standalone node.
	Peer       string `json:"peer,omitempty"`
	PeerListen string `json:"peer_listen,omitempty"`
	Name       string `json:"name,omitempty"`
	// Joined is set if the node joined an existing cluster.
	Joined bool `json:"joined,omitempty"`
	// Demo is set if the directory was created as a demo. A join or a restore never sets it.
	Demo bool `json:"demo,omitempty"`
}

// ReadNode reads node.json, and returns nil if the directory is new. It refuses a directory that has lost its
// node.json, because starting afresh there would lose its data. It also refuses a directory with files that
// this user does not own.
func ReadNode(dir string) (*NodeFile, error) {
	if _, err := os.Stat(filepath.Join(dir, JoinMarker)); err == nil {
		return nil, fmt.Errorf("%w: an earlier join in %s was not completed: delete the directory and join again with a new invitation", ErrData, dir)
	}
	if _, err := os.Stat(filepath.Join(dir, RestoreMarker)); err == nil {
		return nil, fmt.Errorf("%w: a restore into %s was interrupted: run 'gatehouse restore' again to complete it, "+
			"or 'gatehouse standby init' if that began it", ErrData, dir)
	}
	if IsStandby(dir) {
		return nil, fmt.Errorf("%w: %s %w: 'gatehouse standby status' shows its condition", ErrData, dir, ErrStandby)
	}
	path := filepath.Join(dir, "node.json")
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		for _, name := range []string{"raft", "state.db", "seal.json", "keyring", "audit"} {
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
				return nil, fmt.Errorf("%w: %s is missing although %s exists: restore the whole directory from a backup", ErrData, path, name)
			}
		}
		return nil, nil
	}
	if err != nil {
		return nil, ExplainPermissionError(dir, err)
	}
	n := &NodeFile{}
	switch err := json.Unmarshal(b, n); {
	case err != nil:
		return nil, fmt.Errorf("%w: %s is damaged: %v", ErrData, path, err)
	case n.Format != NodeFormat && n.Format != DetachedFormat:
		return nil, fmt.Errorf("%w: %s has format %d, but this program reads format %d", ErrData, path, n.Format, DetachedFormat)
	case id.Check(id.Cluster, n.Cluster) != nil || id.Check(id.Node, n.Node) != nil:
		return nil, fmt.Errorf("%w: %s has an invalid cluster or node ID", ErrData, path)
	case n.UID != os.Getuid():
		return n, n.checkOwnership(dir)
	}
	return n, nil
}

// checkOwnership returns an error unless this user owns every file in the directory, as after chown -R.
// Otherwise the node would fail later.
func (n *NodeFile) checkOwnership(dir string) error {
	return fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == LostFound {
			return fs.SkipDir
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		owner, me := info.Sys().(*syscall.Stat_t).Uid, os.Getuid()
		if int(owner) != me && me == 0 {
			name := strconv.Itoa(int(owner))
			if u, err := user.LookupId(name); err == nil {
				name = u.Username
			}
			return fmt.Errorf("%w: %s belongs to user id %d, but you are root: run gatehouse as that user, with 'runuser -u %s -- gatehouse …'",
				ErrData, filepath.Join(dir, path), owner, name)
		}
		if int(owner) != me {
			return fmt.Errorf("%w: %s belongs to user id %d, but you are %d: run gatehouse as that user, or hand the node over with 'chown -R %d %s %s'",
				ErrData, filepath.Join(dir, path), owner, me, me, dir, n.SealFile)
		}
		return nil
	})
}

// ExplainPermissionError adds advice to a permission error. It returns other errors unchanged.
func ExplainPermissionError(dir string, err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return fmt.Errorf("%w: run gatehouse as the owner of %s, or hand the node over with 'chown -R %d %s %s.seal'", err, dir, os.Getuid(), dir, dir)
}

// Write replaces node.json in dir atomically.
func (n *NodeFile) Write(dir string) error {
	b, err := json.MarshalIndent(n, "", "  ")
	if err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(dir, "node.json"), append(b, '\n'), 0o600)
}

// Harden protects the process's memory: it disables core dumps and stops other processes of the same user from
// reading it (prctl(2), PR_SET_DUMPABLE). As a side effect, root becomes the owner of /proc/PID.
func Harden() error {
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		return fmt.Errorf("cannot disable core dumps: %w; run 'ulimit -c 0' first", err)
	}
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return fmt.Errorf("cannot protect memory from other processes: %w; this system does not allow prctl(PR_SET_DUMPABLE)", err)
	}
	return nil
}

// KeyFilePath returns the path of a node's first key file.
func KeyFilePath(given, data string) (string, error) {
	if given == "" {
		return data + ".seal", nil
	}
	return filepath.Abs(given)
}

// CheckNewKeyFile returns an error if no key file can be created at path.
func CheckNewKeyFile(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%w: the key file %s already exists and may belong to another node: mount that node's disk if it is missing, "+
			"or name a new one with --seal-file", ErrData, path)
	}
	if err := unix.Access(filepath.Dir(path), unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("the key file %s cannot be created: %w: name a place where this user may write with --seal-file", path, err)
	}
	return nil
}

// SetAside renames a key file, if it exists, to PATH.left or else to the first free one of PATH.left.2, PATH.left.3 and so on.
// It replaces no file, because each may be all that opens some disk.
func SetAside(path string) error {
	aside := path + ".left"
	for n := 2; ; n++ {
		if _, err := os.Lstat(aside); err != nil {
			break
		}
		aside = fmt.Sprintf("%s.left.%d", path, n)
	}
	if err := os.Rename(path, aside); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("moving a former key aside: %w", err)
	}
	return nil
}

// IsUnfinished reports whether a join or a restore into dir is running, or was interrupted.
func IsUnfinished(dir string) bool {
	_, joining := os.Lstat(filepath.Join(dir, JoinMarker))
	_, restoring := os.Lstat(filepath.Join(dir, RestoreMarker))
	return joining == nil || restoring == nil
}

// StandbyFile exists in place of node.json while the directory belongs to a standby.
const StandbyFile = "standby.json"

// FenceFile holds the signed fence that has stopped a node for good.
const FenceFile = "fenced"

// ErrStandby is returned, with ErrData, to a tool that expects a node's directory.
var ErrStandby = errors.New("belongs to a standby, which is no node until it is promoted")

// IsStandby reports whether dir belongs to a standby whose promotion is not complete.
func IsStandby(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, StandbyFile))
	return err == nil
}

// CheckOwnership returns an error unless this user owns every file in dir.
func CheckOwnership(dir, sealFile string) error {
	return (&NodeFile{SealFile: sealFile}).checkOwnership(dir)
}
