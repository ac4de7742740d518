// Package offline holds the tools that work without a running node: checking a data directory,
// recovering a cluster, joining one, and restoring, testing and pruning a backup.
package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// openStoppedNode locks the data directory of a stopped node. It returns the node file, the absolute path and a
// function that releases the lock.
func openStoppedNode(dir string) (*datadir.NodeFile, string, func() error, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, "", nil, err
	}
	f, err := datadir.ReadNode(dir)
	if err != nil {
		return nil, "", nil, err
	}
	if f == nil {
		return nil, "", nil, fmt.Errorf("%w: there is no node in %s", datadir.ErrData, dir)
	}
	lock, err := disk.Lock(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, "", nil, err
	}
	return f, dir, lock.Close, nil
}

// MoveMember updates another member's address on a stopped node. It is for a cluster whose nodes have all
// moved and cannot reach each other. The cluster's member list takes precedence again once it is available.
func MoveMember(dir, node, address string) (err error) {
	_, dir, done, err := openStoppedNode(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	d, err := membership.OpenDirectory(filepath.Join(dir, "peer"), nil)
	if err != nil {
		return err
	}
	return d.OverrideAddress(node, address)
}

// RenewCertificate issues a new certificate to a stopped node, using the cluster CA in the node's own state.
// It is for a node whose certificate has expired, so that no other node accepts its renewal request. It needs
// the node's key file or HSM. If the CA was rotated while the node was down, no member trusts the new certificate.
func RenewCertificate(ctx context.Context, dir string, token hsm.Config) (cert, authority *x509.Certificate, err error) {
	f, dir, done, err := openStoppedNode(dir)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	k, err := keys.Open(dir, f.Cluster)
	if err != nil {
		return nil, nil, err
	}
	sealer, err := NewSealer(dir, "", HSMOptions{Config: token})
	if err != nil {
		return nil, nil, err
	}
	defer sealer.Close()
	if err := sealer.Unseal(ctx, k); err != nil {
		return nil, nil, fmt.Errorf("cannot unseal the cluster CA's key: %w", err)
	}
	defer k.Seal()
	s, err := state.Open(filepath.Join(dir, "state.db"), false)
	if err != nil {
		return nil, nil, err
	}
	defer s.Close()
	row, err := state.Read(s, (*state.View).CA)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil, fmt.Errorf("%w: the node is not part of a cluster and has no cluster certificate", datadir.ErrData)
	} else if err != nil {
		return nil, nil, err
	}
	a, err := membership.OpenLatestCA(k, row)
	if err != nil {
		return nil, nil, err
	}
	identity, err := membership.OpenIdentity(filepath.Join(dir, "peer"))
	if err != nil {
		return nil, nil, err
	}
	request, err := identity.CertificateRequest()
	if err != nil {
		return nil, nil, err
	}
	if cert, err = a.Issue(request, f.Cluster, f.Node, time.Now(), rand.Reader); err != nil {
		return nil, nil, err
	}
	return cert, a.Certificate, identity.InstallCertificate(cert.Raw, a.Certificate.Raw)
}

// offlineCommands collects the commands with which a stopped node begins its new log.
type offlineCommands struct {
	node     string
	now      time.Time
	commands []*command.Command
	err      error // first error
}

func (a *offlineCommands) add(t command.Type, payload proto.Message, e *command.Event) {
	c, err := command.New(t, payload)
	if a.err = cmp.Or(a.err, err); a.err != nil {
		return
	}
	c.Id, c.ProposedAtNs, c.Proposer = id.New(id.Command, a.now, rand.Reader), a.now.UnixNano(), a.node
	c.Actor = &command.Actor{Type: "operator", Id: "offline"}
	c.Events = []*command.Event{e}
	a.commands = append(a.commands, c)
}

func offlineEvent(a audit.Action, kind, object string, now time.Time) *command.Event {
	return &command.Event{Id: id.New(id.Event, now, rand.Reader), Action: string(a), ObjectType: kind, ObjectId: object, Result: string(audit.OK)}
}
