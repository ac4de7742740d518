package offline

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
)

// A node takes requests for emergency access on an abstract Unix socket, which no network reaches. Each side asks the
// kernel who the other is.
const (
	// maxEmergencyMessage fits 16 shares, or the names of a few hundred tenants.
	maxEmergencyMessage = 64 << 10
	// emergencyTimeout is enough for a new leader, a finalisation and an unseal.
	emergencyTimeout = 2 * time.Minute
)

// ErrNodeStopped is returned if no node answers in a directory.
var ErrNodeStopped = errors.New("no node is running")

// EmergencyKey is a new credential, and the address at which it can be used.
type EmergencyKey struct {
	*api.Enrolled
	Server string `json:"server"`
}

type emergencyAnswer struct {
	Issued *EmergencyKey `json:"issued,omitempty"`
	Error  string        `json:"error,omitempty"`
	Status int           `json:"status,omitempty"`
}

// EmergencyRefusal is a node's reason for issuing no credential, with the HTTP status that the API would give it.
type EmergencyRefusal struct {
	Text   string
	Status int
}

func (e *EmergencyRefusal) Error() string { return e.Text }

// emergencySocket returns the socket of a data directory, and the user who owns the directory.
func emergencySocket(dir string) (address *net.UnixAddr, owner uint32, err error) {
	var st unix.Stat_t
	if err := unix.Stat(dir, &st); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", dir, err)
	}
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf("@gatehouse-%d-%d", st.Dev, st.Ino)}, st.Uid, nil
}

// checkPeer returns an error unless the other side is root or the owner.
func checkPeer(conn *net.UnixConn, owner uint32) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	var peer *unix.Ucred
	if failed := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }); failed != nil {
		return failed
	}
	if err == nil && peer.Uid != 0 && peer.Uid != owner {
		return fmt.Errorf("the other side of the node's socket is user %d, who is neither root nor the node's user", peer.Uid)
	}
	return err
}

// ServeEmergency answers the requests of EmergencyNode.Issue for a running node, one at a time, until ctx ends.
func ServeEmergency(ctx context.Context, dir string, log *slog.Logger, issue func(context.Context, admin.Emergency) (*EmergencyKey, error)) {
	address, _, err := emergencySocket(dir)
	var l *net.UnixListener
	if err == nil {
		l, err = net.ListenUnix("unix", address)
	}
	if err != nil {
		log.Error("emergency access is not available on this node", "error", err)
		return
	}
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for ctx.Err() == nil {
		conn, err := l.AcceptUnix()
		if err != nil {
			_ = task.Sleep(ctx, time.Second) // the process may be out of file descriptors
			continue
		}
		if err := answerEmergency(ctx, conn, issue); err != nil {
			log.Warn("a request for emergency access has failed", "error", err)
		}
	}
	l.Close()
}

func answerEmergency(ctx context.Context, conn *net.UnixConn, issue func(context.Context, admin.Emergency) (*EmergencyKey, error)) error {
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, emergencyTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err := checkPeer(conn, uint32(os.Getuid())); err != nil {
		return err
	}
	var in admin.Emergency
	if err := json.NewDecoder(io.LimitReader(conn, maxEmergencyMessage)).Decode(&in); err != nil {
		return errors.New("the request cannot be read") // the cause may quote a secret
	}
	var out emergencyAnswer
	var err error
	if out.Issued, err = issue(ctx, in); err != nil {
		out.Error, out.Status = err.Error(), http.StatusServiceUnavailable
		if p := (*problem.Problem)(nil); errors.As(err, &p) {
			out.Error, out.Status = p.Detail+"; "+p.Advice(), p.Kind.Status()
		}
	}
	return errors.Join(err, json.NewEncoder(conn).Encode(out))
}

// EmergencyNode is the running node of a data directory.
type EmergencyNode struct {
	address *net.UnixAddr
	owner   uint32
}

// FindEmergencyNode checks that this user may ask the node in dir, before anybody types a secret.
func FindEmergencyNode(dir string) (*EmergencyNode, error) {
	address, owner, err := emergencySocket(dir)
	if err != nil {
		return nil, err
	}
	if me := uint32(os.Geteuid()); me != 0 && me != owner {
		return nil, fmt.Errorf("%w: run the command as root", os.ErrPermission)
	}
	if datadir.IsStandby(dir) {
		return nil, fmt.Errorf("%s is a standby's directory: run the command on a member of the cluster, or after 'gatehouse restore'", dir)
	}
	return &EmergencyNode{address, owner}, nil
}

// Issue asks the node for an administrator's credential. Errors: ErrNodeStopped, *EmergencyRefusal.
func (n *EmergencyNode) Issue(ctx context.Context, in admin.Emergency) (*EmergencyKey, error) {
	conn, err := net.DialUnix("unix", nil, n.address)
	if err != nil {
		return nil, fmt.Errorf("%w in that directory, or it is waiting for a majority: start the nodes first", ErrNodeStopped)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err := checkPeer(conn, n.owner); err != nil {
		return nil, err
	}
	var out emergencyAnswer
	if err = json.NewEncoder(conn).Encode(in); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxEmergencyMessage)).Decode(&out)
	}
	if err != nil {
		return nil, fmt.Errorf("the node did not answer (%w): see its log", err)
	}
	if out.Issued == nil {
		return nil, &EmergencyRefusal{out.Error, out.Status}
	}
	return out.Issued, nil
}
