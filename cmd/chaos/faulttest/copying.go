package faulttest

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
)

const (
	// The ballast is what makes a node's copying long: a minute at copyRate. Only its files are that large.
	ballastFiles, ballastSize = 60, 2 << 20
	// copyRate is the speed of the copying node's link, in bytes a second.
	copyRate = 2 << 20
	// copyTime is how long any stage of the copying may take.
	copyTime = 2 * time.Minute
)

// whileCopying takes the ballast from a follower, and kills the leader and then the follower itself while that fetches it. The job
// must keep its progress, and end.
func (t *testCluster) whileCopying(ctx context.Context, f Fault, leader *node) error {
	n := t.nodes[(t.leader+1)%len(t.nodes)]
	lose := func() error {
		for _, path := range ballastOn(n) {
			if err := os.Remove(path); err != nil {
				return err
			}
		}
		return nil
	}
	return t.withSlowCopy(ctx, n, lose, func() error {
		for _, victim := range []*node{leader, n} {
			before, err := t.awaitCopying(ctx, n, func(m api.Member) bool { return m.MissingSeconds != nil })
			if err != nil {
				return err
			}
			if err := t.takeDown(ctx, f.For, []*node{victim}, kill); err != nil {
				return err
			}
			if has := len(ballastOn(n)); has < before {
				t.found(Lost, "%s had copied %d files, and has %d after the loss of %s", n.Name, before, has, victim.Name)
			}
			if _, err := t.awaitCopying(ctx, n, func(api.Member) bool { return victim.Runs() && len(ballastOn(n)) > before+4 }); err != nil {
				return err
			}
		}
		return nil
	})
}

// whileReplacing replaces a follower with an empty server, and kills the leader once the new node votes but still lacks pictures.
// The two that remain must serve.
func (t *testCluster) whileReplacing(ctx context.Context, f Fault) error {
	n := t.nodes[(t.leader+1)%len(t.nodes)]
	return t.withSlowCopy(ctx, n, func() error { return t.replaceDisk(ctx, n) }, func() error {
		votes := func(m api.Member) bool { return m.Role == api.MemberRoleVoter || m.Role == api.MemberRoleLeader }
		if _, err := t.awaitCopying(ctx, n, votes); err != nil {
			return err
		}
		second := t.nodes[t.findLeader(ctx)]
		if second == n {
			second = t.nodes[(t.leader+1)%len(t.nodes)]
		}
		t.Tell("%s votes with %d of %d files, and %s is lost too", n.Name, len(ballastOn(n)), ballastFiles, second.Name)

		return t.during(ctx, Kill, []*node{second}, func() error {
			key, branch := fmt.Sprintf("r%d-second-loss", t.result.Number), t.clientsOf(n).branch
			err := process.Await(ctx, "a write", outageLimit, func(ctx context.Context) error {
				_, err := t.create(ctx, branch, checkerClient, key)
				return err
			})
			if err != nil && ctx.Err() == nil {
				t.found(Outage, "after the loss of %s during a replacement: %v", second.Name, err)
			}
			process.Sleep(ctx, f.For)
			return nil
		})
	})
}

// replaceDisk wipes a node that is down, and lets it join as its own replacement. It keeps the certificate that the clients trust.
func (t *testCluster) replaceDisk(ctx context.Context, n *node) error {
	var token string // one serves all attempts, because a cluster allows only a few open invitations
	if err := process.Await(ctx, "an invitation", recoveryTime, func(ctx context.Context) (err error) {
		token, err = t.cluster.Invite(ctx, n.Member, "replace", n.Name)
		return err
	}); err != nil {
		return err
	}

	certificates, kept := filepath.Join(n.Data, "tls"), n.Data+".tls"
	if err := errors.Join(os.Rename(certificates, kept), os.RemoveAll(n.Data), os.Remove(n.Data+".seal")); err != nil {
		return err
	}
	n.flags = nil
	err := process.Await(ctx, "the join", recoveryTime, func(ctx context.Context) error { // it is refused while the old node counts as up
		return errors.Join(os.RemoveAll(n.Data), os.RemoveAll(n.Data+".seal"), t.cluster.Admit(ctx, n.Member, token))
	})
	return errors.Join(err, os.RemoveAll(certificates), os.Rename(kept, certificates))
}

// withSlowCopy stores the ballast, and calls lose while a node is down. It then calls meanwhile while the node runs behind a slow
// link, and checks that the node gets all of the ballast afterwards.
func (t *testCluster) withSlowCopy(ctx context.Context, n *node, lose, meanwhile func() error) (err error) {
	remove, err := t.storeBallast(ctx)
	if err != nil {
		return fmt.Errorf("storing the ballast: %w", err)
	}
	defer func() { err = errors.Join(err, remove()) }()
	hasAll := func(context.Context) error {
		if i := slices.IndexFunc(t.nodes, func(o *node) bool { return len(ballastOn(o)) != ballastFiles }); i >= 0 {
			return fmt.Errorf("%s has %d of %d files", t.nodes[i].Name, len(ballastOn(t.nodes[i])), ballastFiles)
		}
		return nil
	}
	if err := process.Await(ctx, "the ballast on every node", copyTime, hasAll); err != nil {
		return err
	}

	if err := errors.Join(n.down(kill), lose()); err != nil {
		n.up()
		return err
	}
	err = t.duringFault(ctx, Fault{Kind: SlowLink, Rate: copyRate}, n, func() error {
		n.up()
		return meanwhile()
	})
	n.up()
	if late := process.Await(ctx, "the end of the copying", copyTime, hasAll); late != nil && ctx.Err() == nil {
		t.found(Picture, "%v", late)
	}
	return err
}

// awaitCopying waits until a node's own status shows that it lacks pictures, and is as wanted. It returns how many files of the
// ballast the node has then.
func (t *testCluster) awaitCopying(ctx context.Context, n *node, wanted func(api.Member) bool) (has int, err error) {
	err = process.Await(ctx, n.Name+" to be copying", copyTime, func(ctx context.Context) error {
		s, err := t.status(ctx, n)
		if err != nil {
			return err
		}
		if has = len(ballastOn(n)); !slices.ContainsFunc(s.Members, func(m api.Member) bool {
			return m.Name == n.Name && m.Missing != nil && *m.Missing > 0 && has < ballastFiles && wanted(m)
		}) {
			return fmt.Errorf("it has %d of %d files, and says %q: %w", has, ballastFiles, s.Advice, errMissed)
		}
		return nil
	})
	return has, err
}

// ballastOn returns the files of the ballast on a node's disk.
func ballastOn(n *node) (paths []string) {
	_ = filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(path string, e fs.DirEntry, err error) error { // what cannot be read is missing
		if err != nil || len(e.Name()) != 64 {
			return nil
		}
		if info, err := e.Info(); err == nil && info.Size() >= ballastSize {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

// storeBallast attaches large files to a session of a new tenant, which the checker does not follow. remove deletes them.
func (t *testCluster) storeBallast(ctx context.Context) (remove func() error, err error) {
	name := fmt.Sprintf("r%d-ballast", t.result.Number)
	tenant, err := t.targets[0].admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: name, Name: "admin"})
	if err != nil {
		return nil, err
	}
	admin, err := t.cluster.Client(*tenant.Key, 0)
	if err != nil {
		return nil, err
	}
	made, err := process.CreateClient(ctx, admin, name, api.RoleOperator, api.RoleReviewer, api.RoleCompliance)
	if err != nil {
		return nil, err
	}
	var officer *client.Client
	if officer, err = t.cluster.Client(*made.Key, 0); err != nil {
		return nil, err
	}

	var s *api.Session
	err = process.Await(ctx, "a verification", finishTime, func(ctx context.Context) (err error) {
		if s, err = Verify(ctx, officer, name, 5*time.Second, t.request(name), t.Document, t.Selfie); err == nil && !Settled(s.State) {
			err = fmt.Errorf("it is %s", s.State)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	files, err := t.attachBallast(ctx, *made.Key, s.Id)
	return func() error {
		return process.Await(ctx, "the ballast's removal", copyTime, func(ctx context.Context) error {
			for ; len(files) > 0; files = files[1:] {
				if _, err := officer.RemoveAttachment(ctx, s.Id, files[0]); err != nil && Status(err) != http.StatusNotFound {
					return err
				}
			}
			return nil
		})
	}, err
}

// attachBallast uploads the files, for which the Go client has no method, and returns their ids.
func (t *testCluster) attachBallast(ctx context.Context, key, session string) (ids []string, _ error) {
	n, roots := t.nodes[0], x509.NewCertPool()
	certificate, err := os.ReadFile(filepath.Join(n.Data, "tls", "cert.pem"))
	if err != nil {
		return nil, err
	}
	roots.AppendCertsFromPEM(certificate)
	c := &http.Client{Timeout: askTime, Transport: &http.Transport{DialContext: t.lab.Dial, TLSClientConfig: &tls.Config{RootCAs: roots}}}
	defer c.CloseIdleConnections()

	file := slices.Concat(t.Selfie, make([]byte, ballastSize))
	attach := func(ctx context.Context) error {
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+n.Listen+"/v1/sessions/"+session+"/attachments", bytes.NewReader(file))
		if err != nil {
			return err
		}
		name := fmt.Sprint(len(ids), ".jpg")
		r.Header = http.Header{
			"Authorization":     {"Bearer " + key},
			"Gatehouse-Version": {"3"},
			"Content-Type":      {"application/octet-stream"},
			"File-Name":         {name},
			"Idempotency-Key":   {session + name},
			"Purpose":           {string(api.PurposeReview)},
		}
		response, err := c.Do(r)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		var a api.Attachment
		if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode >= 300 || json.Unmarshal(body, &a) != nil {
			return errors.Join(fmt.Errorf("status %d: %.200s", response.StatusCode, body), err)
		}
		ids = append(ids, a.Id)
		return nil
	}
	for err == nil && len(ids) < ballastFiles {
		err = process.Await(ctx, "an upload", recoveryTime, attach)
	}
	return ids, err
}
