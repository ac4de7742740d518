package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

// JoinOptions describes a node that is about to join a cluster.
type JoinOptions struct {
	Data     string // directory, which must be new or empty
	Token    string
	Peer     string // address at which the other nodes reach this node
	Listen   string // peer listen address; empty: Peer
	Name     string
	SealFile string     // empty: Data.seal
	HSM      HSMOptions // if set, the node gets an HSM slot and no key file
	Version  string

	// unattended is set by a Newcomer, which holds the peer port already, and whose former self may have left its key at SealFile.
	unattended bool
}

// JoinResult is the result of Join.
type JoinResult struct {
	Cluster string              `json:"cluster"`
	Node    string              `json:"node"`
	Data    string              `json:"data"`
	Members []membership.Member `json:"members"`
}

// Join creates the data directory of an invited node, with the cluster's keys and a certificate. Run then
// starts the node. Errors: ErrData, and those of package membership.
func Join(ctx context.Context, j JoinOptions) (out *JoinResult, err error) {
	token, err := membership.ParseToken(j.Token)
	if err != nil {
		return nil, err
	}
	if j.Data, err = filepath.Abs(j.Data); err != nil {
		return nil, err
	}
	sealer, err := NewSealer(j.Data, j.SealFile, j.HSM)
	if err != nil {
		return nil, err
	}
	defer sealer.Close()
	formerKey := j.SealFile
	j.SealFile = sealer.KeyFile()
	if err := j.check(); err != nil {
		return nil, err
	}
	if err := datadir.Harden(); err != nil { // must run before any key is in memory
		return nil, err
	}
	mark := filepath.Join(j.Data, datadir.JoinMarker)
	if err := disk.MkdirAll(j.Data); err != nil {
		return nil, err
	}
	if err := disk.WriteFile(mark, []byte("a node is about to join a cluster\n"), 0o600); err != nil {
		return nil, err
	}
	applied := false
	defer func() {
		if err != nil && !applied { // the cluster has not accepted the node: restore the directory
			err = errors.Join(err, os.RemoveAll(filepath.Join(j.Data, "peer")), os.Remove(mark))
		}
	}()
	if !j.unattended || j.SealFile == "" {
		if err := sealer.Check(ctx); err != nil {
			return nil, err
		}
	}
	identity, err := membership.OpenIdentity(filepath.Join(j.Data, "peer"))
	if err != nil {
		return nil, err
	}
	request, err := identity.CertificateRequest()
	if err != nil {
		return nil, err
	}
	receiver, err := keys.NewReceiver(rand.Reader)
	if err != nil {
		return nil, err
	}
	node := id.New(id.Node, time.Now(), rand.Reader)
	w, err := requestAdmission(ctx, token, sealer, membership.JoinRequest{
		Node:          node,
		Name:          j.Name,
		Address:       j.Peer,
		Request:       request,
		Receiver:      receiver.Public(),
		Release:       j.Version,
		Commands:      command.Version,
		Needs:         minVersion(sealer.Method()),
		Clock:         time.Now().UTC(),
		KeyBesideData: j.SealFile != "" && datadir.IsOnSameDisk(j.Data, filepath.Dir(j.SealFile)),
	})
	if err != nil {
		return nil, err
	}
	applied = true
	if j.unattended {
		if err := retireKeyFile(formerKey, j.Peer, w.Members); err != nil {
			return nil, err
		}
	}
	if err := identity.InstallCertificate(w.Certificate, w.Authority); err != nil {
		return nil, err
	}
	directory, err := membership.OpenDirectory(filepath.Join(j.Data, "peer"), nil)
	if err != nil {
		return nil, err
	}
	if err := directory.Set(w.Index, w.Members, w.Trusted); err != nil {
		return nil, err
	}
	k, err := keys.Receive(j.Data, token.Cluster, receiver, w.Keys, node, rand.Reader, sealer.FirstSlot(ctx))
	if err != nil {
		return nil, err
	}
	defer k.Seal()
	if host, _, _ := net.SplitHostPort(j.Peer); w.APIAuthority != nil { // clients trust the node before it has the state, and if it starts sealed
		if err := (membership.APIFiles{Data: j.Data, Names: []string{host}}).Renew(w.APIAuthority, k, time.Now()); err != nil {
			return nil, err
		}
	}
	f := &datadir.NodeFile{Format: datadir.NodeFormat, Cluster: token.Cluster, Node: node, UID: os.Getuid(), SealFile: j.SealFile,
		Peer: j.Peer, PeerListen: j.Listen, Name: j.Name, Joined: true}
	if err := f.Write(j.Data); err != nil {
		return nil, err
	}
	_ = datadir.MarkMember(j.Data, j.SealFile, token.Cluster) // the node tries again, and warns
	if err := os.Remove(mark); err != nil {
		return nil, err
	}
	return &JoinResult{token.Cluster, node, j.Data, w.Members}, disk.SyncDir(j.Data)
}

// retireKeyFile makes room for the key of a node that has joined. If the cluster has removed a member at this address, its key
// is deleted, because it would keep old copies of the lost disk readable after an erasure. Any other key may be all that opens
// another cluster's disk, and is moved aside.
func retireKeyFile(path, address string, members []membership.Member) error {
	if !exists(path) {
		return nil
	}
	if slices.ContainsFunc(members, func(m membership.Member) bool { return m.Removed && m.Address == address }) {
		return os.Remove(path)
	}
	return datadir.SetAside(path)
}

// requestAdmission asks to join. If the cluster has protected tenants, the node first proves that it could serve them.
func requestAdmission(ctx context.Context, token *membership.Token, sealer *Sealer, r membership.JoinRequest) (*membership.JoinResponse, error) {
	w, err := membership.Join(ctx, token, r)
	if err != nil || len(w.TenantKeys) == 0 {
		return w, err
	}
	for _, k := range w.TenantKeys {
		if err := tenantkey.Try(ctx, sealer.client, k.Tenant, k.Label, k.Secret); err != nil {
			return nil, fmt.Errorf("%w: %w; the invitation is still valid", membership.ErrRefused, err)
		}
	}
	r.KeysTried, r.Clock = true, time.Now().UTC()
	return membership.Join(ctx, token, r)
}

// check validates the options before the cluster is contacted, because an invitation can be used only once.
func (j *JoinOptions) check() error {
	if err := requireEmptyDir(j.Data, "a node can only join with a new or empty directory"); err != nil {
		return err
	}
	if j.unattended {
		return nil
	}
	if j.SealFile != "" {
		if err := datadir.CheckNewKeyFile(j.SealFile); err != nil {
			return err
		}
	}
	host, port, err := net.SplitHostPort(j.Peer)
	if err != nil || host == "" || port == "" || port == "0" || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("%w: the other nodes cannot reach this one at %q: set --peer to a HOST:PORT that they can reach", datadir.ErrData, j.Peer)
	}
	listen := j.Listen
	if listen == "" {
		listen = j.Peer
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("cannot listen on the peer port: %w", err)
	}
	return l.Close()
}
