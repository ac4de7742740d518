package subsystem

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cluster/pki"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/id"
)

// usage is the resources that processes have used since they started.
type usage struct {
	cpu     time.Duration
	written float64 // bytes written to disk
}

// sector is the unit of /sys/dev/block/*/stat, regardless of the device's sector size (kernel, iostats).
const sector = 512

// written returns the bytes that all processes have written to the disk that holds dir, or NaN if there is no
// disk. The kernel's per-process count is no use: one byte written into a megabyte-sized ext4 page counts as
// a megabyte.
func written(dir string) (float64, error) {
	var at unix.Stat_t
	if err := unix.Stat(dir, &at); err != nil {
		return 0, err
	}
	b, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(at.Dev), unix.Minor(at.Dev)))
	if errors.Is(err, os.ErrNotExist) {
		return math.NaN(), nil
	}
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(b))
	if len(fields) < 7 {
		return 0, fmt.Errorf("what the disk has written cannot be read: %.100q", b)
	}
	sectors, err := strconv.ParseFloat(fields[6], 64)
	return sectors * sector, err
}

// processes are the servers of one cluster.
type processes struct {
	clusterConfig
	all []*rig.Peer
}

// add starts a server with its messages in the file name.log.
func (s *processes) add(ctx context.Context, name, program string, args ...string) (*rig.Peer, error) {
	p, err := rig.StartPeer(ctx, filepath.Join(s.dir, name+".log"), []string{fmt.Sprint("GOMAXPROCS=", s.procs)}, program, args...)
	if err == nil {
		s.all = append(s.all, p)
	}
	return p, err
}

func (s *processes) used() (u usage, err error) {
	for _, p := range s.all {
		cpu, err := p.CPU()
		if err != nil {
			return u, err
		}
		u.cpu += cpu
	}
	u.written, err = written(s.dir)
	return u, err
}

// stop kills the servers. Their data is discarded.
func (s *processes) stop() {
	for _, p := range s.all {
		p.Close()
	}
}

// etcdStore is etcd, run by the program of the module peers.
type etcdStore struct{ program string }

type etcdServers struct {
	processes
	etcdStore
	urls []string // for clients
}

func (e etcdStore) start(ctx context.Context, at clusterConfig) (_ servers, err error) {
	free, err := process.FreeAddresses(2 * at.nodes)
	if err != nil {
		return nil, err
	}
	s := &etcdServers{etcdStore: e, processes: processes{clusterConfig: at}}
	defer func() {
		if err != nil {
			s.stop()
		}
	}()
	var names, peers []string
	for i := range at.nodes {
		names = append(names, fmt.Sprintf("n%d", i+1))
		s.urls = append(s.urls, "http://"+free[2*i])
		peers = append(peers, names[i]+"=http://"+free[2*i+1])
	}
	for i, name := range names {
		_, err := s.add(ctx, name, e.program, "serve", "--name", name, "--dir", filepath.Join(at.dir, name),
			"--client", s.urls[i], "--peer", strings.TrimPrefix(peers[i], name+"="), "--cluster", strings.Join(peers, ","))
		if err != nil {
			return nil, err
		}
	}
	for _, p := range s.all {
		var said struct{ Ready bool }
		if err := p.Read(&said); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// load runs the clients in a separate process, so that the product does not depend on etcd's client. Our own
// clients run in this one.
func (s *etcdServers) load(ctx context.Context, l loading, mark func() error) (r loadResult, err error) {
	p, err := rig.StartPeer(ctx, filepath.Join(s.dir, "load.log"), nil, s.program, "load", "--endpoints", strings.Join(s.urls, ","),
		"--clients", fmt.Sprint(l.clients), "--value", fmt.Sprint(valueSize), "--warm", l.warm.String(), "--window", l.window.String())
	if err != nil {
		return r, err
	}
	defer p.Close()
	for range 2 {
		var said string
		if err := p.Read(&said); err != nil {
			return r, err
		}
		if err := mark(); err != nil {
			return r, err
		}
	}
	if err := p.Read(&r); err != nil {
		return r, err
	}
	if err := p.Wait(time.Minute); err != nil {
		return r, p.Explain(err)
	}
	return r, nil
}

// ourStore is our cluster, run by this program through ServeNode.
type ourStore struct{}

type ourServers struct {
	processes
	fronts []string // URLs; the first is the leader's
}

// start has the first node found the cluster and the others join it.
func (ourStore) start(ctx context.Context, at clusterConfig) (_ servers, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	orders, err := nodeConfigs(at)
	if err != nil {
		return nil, err
	}
	s := &ourServers{processes: processes{clusterConfig: at}}
	defer func() {
		if err != nil {
			s.stop()
		}
	}()
	for _, o := range orders {
		p, err := s.add(ctx, filepath.Base(o.Dir), self, "cluster-node")
		if err != nil {
			return nil, err
		}
		var said nodeAnnouncement
		if err := p.Ask(o, &said); err != nil {
			return nil, err
		}
		s.fronts = append(s.fronts, "http://"+said.Address)
	}
	for i, o := range orders[1:] {
		if _, err := ask(ctx, http.MethodPost, s.fronts[0]+memberPath, o.Node); err != nil {
			return nil, err
		}
		if _, err := ask(ctx, http.MethodGet, s.fronts[i+1]+readyPath, ""); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// nodeConfigs returns the nodes' configurations, with certificates from one CA.
func nodeConfigs(at clusterConfig) ([]nodeConfig, error) {
	name, now := past.NewID(id.Cluster), time.Now()
	authority, err := pki.NewAuthority(name, now, rand.Reader)
	if err != nil {
		return nil, err
	}
	free, err := process.FreeAddresses(at.nodes)
	if err != nil {
		return nil, err
	}
	orders, all := make([]nodeConfig, at.nodes), members{}
	for i := range orders {
		o := nodeConfig{Dir: filepath.Join(at.dir, fmt.Sprintf("n%d", i+1)), Cluster: name, Node: past.NewID(id.Node), Root: authority.Certificate.Raw}
		key, err := pki.NewKey(rand.Reader)
		if err != nil {
			return nil, err
		}
		request, err := pki.NewCSR(key, rand.Reader)
		if err != nil {
			return nil, err
		}
		cert, err := authority.Issue(request, name, o.Node, now, rand.Reader)
		if err != nil {
			return nil, err
		}
		if o.Key, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
			return nil, err
		}
		o.Certificate = cert.Raw
		orders[i] = o
		all = append(all, nodeMember{ID: o.Node, Address: free[i], Key: pki.Fingerprint(cert)})
	}
	for i := range orders {
		orders[i].Members = all
	}
	return orders, nil
}

func (s *ourServers) load(ctx context.Context, l loading, mark func() error) (r loadResult, err error) {
	c := newHTTPClient(l.clients)
	defer c.CloseIdleConnections()
	before, err := s.events(ctx)
	if err != nil {
		return r, err
	}
	value, header := past.Bytes(valueSize), http.Header{"Content-Type": {"application/octet-stream"}}
	r, err = l.drive(ctx, mark, func(ctx context.Context, _ int64) error {
		_, err := rig.Fetch(ctx, c, http.MethodPost, s.fronts[0]+writePath, header, bytes.NewReader(value))
		return err
	})
	if err != nil {
		return r, err
	}
	after, err := s.events(ctx)
	if err == nil && after-before < int64(r.All) {
		err = fmt.Errorf("%d writes were acknowledged, %d are there", r.All, after-before)
	}
	return r, err
}

// events returns the tenant's number of events at the leader.
func (s *ourServers) events(ctx context.Context) (n int64, err error) {
	b, err := ask(ctx, http.MethodGet, s.fronts[0]+eventsPath, "")
	if err == nil {
		err = json.Unmarshal(b, &n)
	}
	return n, err
}

// newHTTPClient returns an HTTP/1.1 client that keeps one connection open per writer, and waits longer than any election.
func newHTTPClient(writers int) *http.Client {
	return &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{MaxIdleConns: writers, MaxIdleConnsPerHost: writers, DisableCompression: true}}
}

// ask makes a request that is not part of the load.
func ask(ctx context.Context, method, url, body string) ([]byte, error) {
	c := newHTTPClient(1)
	defer c.CloseIdleConnections()
	return rig.Fetch(ctx, c, method, url, nil, strings.NewReader(body))
}
