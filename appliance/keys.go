package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/cluster/watch"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

// openKeys reads or creates node.json, opens the key store, and unseals it if a key file is available.
func (n *Node) openKeys() error {
	f, err := datadir.ReadNode(n.Data)
	if err != nil {
		return err
	}
	if f == nil {
		path, err := datadir.KeyFilePath(n.SealFile, n.Data)
		if err == nil {
			err = datadir.CheckNewKeyFile(path)
		}
		if err != nil {
			return err
		}
		now := n.Now()
		f = &datadir.NodeFile{Format: datadir.NodeFormat, Cluster: id.New(id.Cluster, now, n.Rand), Node: id.New(id.Node, now, n.Rand),
			UID: os.Getuid(), SealFile: path, Demo: n.Demo}
		if err := f.Write(n.Data); err != nil {
			return err
		}
	}
	n.proposer.Node, n.cluster, n.joined, n.firstKey = f.Node, f.Cluster, f.Joined, f.SealFile
	if err := n.updateNodeFile(f); err != nil {
		return err
	}
	if err := keys.AllowGroupAccess(n.Data, n.GroupAccess); err != nil {
		return err
	}
	if n.Peers.IsSet() {
		if err := datadir.MarkKeyOwner(n.SealFile, n.keyOwner()); err != nil {
			n.Log.Warn("if this node loses its data, it cannot join again by itself", "error", err, "next", "make the key's volume writable")
		}
	}
	if n.seal != nil { // from the node that this one succeeds
		return nil
	}
	if _, err := os.Stat(filepath.Join(n.Data, "seal.json")); errors.Is(err, os.ErrNotExist) {
		return n.createKeys(f)
	}
	if n.seal, err = keys.Open(n.Data, n.cluster); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: %w: restore the whole directory from a backup", datadir.ErrData, err)
	} else if err != nil {
		return err
	}
	seal := n.seal.Status()
	if n.SealFile != "" && (seal.Has(keys.File) || !seal.Has(keys.HSM)) {
		if err := n.seal.SetKeyFilePath(n.SealFile); err != nil {
			n.Log.Warn("--seal-file is ignored, because the file does not unseal this node", "error", err)
		}
	}
	if seal.Manual {
		n.Log.Warn("the node stays sealed, because 'gatehouse seal' sealed it", "next", "run 'gatehouse unseal --hsm'")
		return nil
	}
	switch err := n.seal.UnsealFile(); {
	case errors.Is(err, keys.ErrNoSlot) && seal.Has(keys.HSM) && !n.HSM.IsSet():
		n.Log.Warn("the node stays sealed, because it has an HSM slot but no HSM", "next", "start it with --hsm-library, --hsm-token and --hsm-pin-file")
	case errors.Is(err, keys.ErrNoSlot) && seal.Has(keys.HSM):
		n.Log.Info("the node will unseal itself with its HSM once its cluster has a leader")
	case errors.Is(err, keys.ErrNoSlot):
		n.Log.Warn("the node is sealed, because none of its slots is a key file")
	case errors.Is(err, fs.ErrNotExist):
		n.Log.Warn("the node stays sealed", "error", err,
			"next", "run 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE; "+
				"if the key file has moved, start the node with --seal-file and the new path")
	case err != nil:
		n.Log.Warn("the node stays sealed", "error", err)
	}
	for _, s := range n.seal.Status().Slots {
		if err := unix.Access(s.Path, unix.W_OK); err != nil && !errors.Is(err, fs.ErrNotExist) && unix.Access(filepath.Dir(s.Path), unix.W_OK) != nil {
			n.Log.Warn("the key file cannot be written, so it will still decrypt old copies of the data after an erasure", "path", s.Path, "error", err,
				"next", "make it writable; for the service, run 'gatehouse install' again")
		}
	}
	return nil
}

// updateNodeFile saves the current user, peer addresses and name. Settings that were not given keep their
// values from the previous start.
func (n *Node) updateNodeFile(f *datadir.NodeFile) error {
	before := *f
	f.UID = os.Getuid()
	for _, v := range []struct{ given, kept *string }{{&n.Peer, &f.Peer}, {&n.PeerListen, &f.PeerListen}, {&n.Name, &f.Name}} {
		if *v.given == "" {
			*v.given = *v.kept
		}
		*v.kept = *v.given
	}
	if *f == before {
		return nil
	}
	return f.Write(n.Data)
}

// createKeys creates the keys of a new node. Keys left by an interrupted first start protect no data, and are
// moved aside.
func (n *Node) createKeys(f *datadir.NodeFile) (err error) {
	// These files are created after the keys. If one exists, the directory was restored without its keys.
	for _, name := range []string{"raft", "state.db", "audit", "blobs", "jobs", "tls"} {
		if _, err := os.Stat(filepath.Join(n.Data, name)); err == nil {
			return fmt.Errorf("%w: seal.json is missing but %s exists: restore the whole directory from a backup", datadir.ErrData, name)
		}
	}
	for _, left := range []string{filepath.Join(n.Data, "keyring"), f.SealFile} {
		// Rename rather than delete, so that a wrong guess cannot destroy a key.
		if err := datadir.SetAside(left); err != nil {
			return err
		}
	}
	path := f.SealFile
	if n.SealFile != "" { // the flag applies until a key file exists
		if path, err = filepath.Abs(n.SealFile); err != nil {
			return err
		}
	}
	if err := datadir.CheckNewKeyFile(path); err != nil {
		return err
	}
	if path != f.SealFile {
		f.SealFile = path
		if err := f.Write(n.Data); err != nil {
			return err
		}
	}
	n.seal, err = keys.Create(n.Data, n.cluster, n.Rand, func(s *keys.Store) error {
		_, err := s.AddKeyFile(f.SealFile)
		return err
	})
	return err
}

// firstUnsealWait is how long the start waits for the HSM. After that, the node starts sealed and keeps trying.
const firstUnsealWait = 10 * time.Second

// unsealAtStart lets a node whose HSM works finish its start unsealed.
func (n *Node) unsealAtStart(ctx context.Context) {
	if n.seal.Sealed() {
		ctx, cancel := context.WithTimeout(ctx, firstUnsealWait)
		defer cancel()
		n.hsmSlots.Step(ctx)
	}
}

// checkKeyFiles raises an alarm about a lost key file while the running node can still replace it.
func (n *Node) checkKeyFiles(ctx context.Context) {
	n.goLive.LocateKeyFiles(ctx)
	var problem string
	if err := n.seal.VerifyKeyFiles(); err != nil {
		problem = err.Error()
	}
	n.setAlarm(watch.KeyFileFailing, problem)
}

func (n *Node) hsmLoginFile() string { return filepath.Join(n.Data, datadir.HSMLoginFile) }

// onUnsealed loads what needs keys.
func (n *Node) onUnsealed() {
	n.blockWorkers() // a sealed node could not read the backup
	n.faces.Load()
	n.screening.Open()
}

// onSealed drops all plaintext from memory.
func (n *Node) onSealed() {
	n.faces.Drop()
	n.screening.Drop()
	n.kyc.Subjects.Directory.Drop()
	n.jobs.Pause() // a gallery may have finished loading meanwhile
}

// dropPlaintext removes everything that this node has decrypted for a tenant from its memory.
func (n *Node) dropPlaintext(tenant string) {
	n.faces.DropTenant(tenant)
	n.screening.DropTenant(tenant)
	n.kyc.Subjects.Directory.DropTenant(tenant)
	n.kyc.Trust.DropTenant(tenant)
	n.policies.DropTenant(tenant)
	n.staff.DropTenant(tenant)
}

// forgetTenant removes what this node has decrypted for a deleted tenant, as for a locked one, and also what would load
// it again. It is cheap for a tenant that is already forgotten.
func (n *Node) forgetTenant(tenant string) error {
	n.dropPlaintext(tenant)
	n.kyc.Subjects.Directory.ForgetTenant(tenant)
	return n.faces.ForgetTenant(tenant)
}

// issueEmergency adds the API's address to an emergency credential.
func (n *Node) issueEmergency(ctx context.Context, in admin.Emergency) (*offline.EmergencyKey, error) {
	made, err := n.admin.IssueEmergency(ctx, in)
	if err != nil {
		return nil, err
	}
	address, _ := n.advertisedAPI()
	out := &offline.EmergencyKey{Enrolled: made, Server: cmp.Or(address, "https://"+n.Address())}
	for _, node := range n.members.APINodes(ctx) {
		out.Nodes = append(out.Nodes, api.ProfileNode{Server: node.Server, Certificate: node.Certificate})
	}
	return out, nil
}
