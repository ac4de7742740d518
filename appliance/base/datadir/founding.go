package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/store/disk"
)

// FoundingFile is the order to found a cluster, for a node that starts from a list of peers, and holds the setup code. It is
// in the data directory, so that it is lost with the data and no later start can repeat the founding. It stays there, because
// the code gets the administrator's credential again for as long as the node remembers its response.
const FoundingFile = "founding"

// ReadFounding returns the setup code of the order to found a cluster, or "" if there is no order.
func ReadFounding(dir string) (string, error) {
	code, err := os.ReadFile(filepath.Join(dir, FoundingFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(code)), err
}

// OrderFounding writes the order to found a cluster.
func OrderFounding(dir, code string) error {
	return disk.WriteFile(filepath.Join(dir, FoundingFile), []byte(code+"\n"), 0o600)
}

// EndFounding removes the order to found a cluster, if there is one.
func EndFounding(dir string) error {
	err := os.Remove(filepath.Join(dir, FoundingFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return disk.SyncDir(dir)
}

// ownerFile names the peer whose key belongs at a path. A node that has lost its data destroys the key that it finds
// there, and one configuration gives all nodes the same path, so it must know that they do not share a volume.
func ownerFile(sealFile string) string { return sealFile + ".owner" }

// MarkKeyOwner records which peer keeps its key at a path.
func MarkKeyOwner(sealFile, peer string) error {
	if old, err := os.ReadFile(ownerFile(sealFile)); err == nil && string(old) == peer+"\n" {
		return nil
	}
	return disk.WriteFile(ownerFile(sealFile), []byte(peer+"\n"), 0o600)
}

// CheckKeyOwner returns an error unless a peer without data may put its key at a path, in place of any that is there.
func CheckKeyOwner(sealFile, peer string) error {
	owner, err := os.ReadFile(ownerFile(sealFile))
	if _, absent := os.Lstat(sealFile); err != nil || absent != nil {
		return CheckNewKeyFile(sealFile)
	}
	if name := strings.TrimSpace(string(owner)); name != peer {
		return fmt.Errorf("%w: %s is the key of %.64s: give each node a key volume of its own", ErrData, sealFile, name)
	}
	return nil
}

// ClaimKeyPlace makes a peer without data the owner of a path, and keeps others from claiming it until it has its key there.
func ClaimKeyPlace(sealFile, peer string) (io.Closer, error) {
	lock, err := disk.Lock(sealFile + ".lock")
	if err != nil {
		return nil, fmt.Errorf("cannot claim the place of the key file: %w; give each node a writable key volume of its own", err)
	}
	err = CheckKeyOwner(sealFile, peer)
	if err == nil {
		err = MarkKeyOwner(sealFile, peer)
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}
