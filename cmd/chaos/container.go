package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
)

// kubernetes plays the parts of Kubernetes that the chart relies on: the kubelet, the StatefulSet's controller, DNS and the service.
// The containers are real, and take their files, ids, limits and probes from the rendered chart.
type kubernetes struct {
	*trial
	dir      string            // images, bundles and volumes
	versions map[string]string // of the images "now" and "next"

	values  object
	chart   manifests
	secret  string
	pods    [3]atomic.Pointer[pod] // nil while it does not exist
	created []*pod

	admin  string     // the administrator's profile
	branch string     // an operator's API key
	loads  []*writers // all that have run: nothing that they were told may ever be lost
}

// inContainers tries the image and the chart.
func (s *settings) inContainers(ctx context.Context, f *figures) (err error) {
	k := &kubernetes{trial: &trial{settings: s, figures: f, tell: stopwatch(6)}, versions: map[string]string{}, secret: rand.Text() + rand.Text()}
	// The checkout may be out of reach for runc, which does not run as root.
	if k.dir, err = os.MkdirTemp("/var/tmp", "gatehouse-pods-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, k.removeCgroups(), os.RemoveAll(k.dir)) }()
	if k.bed, err = testbed.Open(ctx, testbed.Config{Dir: filepath.Join(s.dir, "lab")}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, k.bed.Close()) }()

	dns, err := k.bed.AddClient(ctx)
	if err != nil {
		return err
	}
	queries, err := dns.ListenUDP(53)
	if err != nil {
		return err
	}
	defer queries.Close()
	go k.serveNames(queries)
	err = errors.Join(os.Chmod(k.dir, 0o711), os.WriteFile(filepath.Join(k.dir, "resolv.conf"), fmt.Appendf(nil, resolvConf, dns.Addr()), 0o644))
	if err != nil {
		return err
	}

	return k.runSteps(ctx, []step{
		{"umoci has verified and unpacked both images", func() { k.unpackImage("now"); k.unpackImage("next") }},
		{"the chart fits Kubernetes' types, and the program accepts its settings, with and without GPUs", k.checkChart},
		{"three empty nodes are live and not ready, also after a restart", k.startEmpty},
		{"the cluster is founded once, and all three are ready", k.found},
		{"a customer is approved, and each node has one worker for its quota of one core", k.verifyOne},
		{"the sandboxed decoders read every format", k.decodePictures},
		{"all nodes have new addresses; the first was live and not ready while it was alone", k.changeAddresses},
		{"after the secret has changed, a node that lost its data has replaced itself under load", k.loseVolume},
		{"the image was replaced node by node under load", k.replaceImage},
		{"a node that should have a GPU and has none is ready", k.lackGPU},
		{"a node that lost its key is live and not ready, and has replaced itself without its data", k.loseKey},
		{"two nodes that lost everything have waited for 'data recover', and joined", k.loseMajority},
		{"three empty nodes were restored from the backup", k.restoreAll},
	})
}

// set changes one of the chart's values, as 'helm upgrade' does before any pod is replaced.
func (k *kubernetes) set(name string, value any) {
	k.values[name] = value
	var err error
	k.chart, err = k.render(k.values)
	must(err)
}

func claimed(name string) object { return object{"persistentVolumeClaim": object{"claimName": name}} }

func (k *kubernetes) checkChart() {
	_, err := k.render(object{"image": "now", "peersSecret": "peers", "resources": object{"limit": object{"cpu": 1}}})
	require(err != nil && strings.Contains(err.Error(), "unknown field"), "want a misspelt field to be refused, got %v", err)

	var volumes, mounts []object
	for _, name := range []string{"backup", "backup-keys"} {
		volume := claimed(name)
		volume["name"] = name
		volumes = append(volumes, volume)
		mounts = append(mounts, object{"name": name, "mountPath": "/mnt/" + name})
	}
	k.values = object{
		"image":              "now",
		"peersSecret":        "peers",
		"settings":           object{"accept-specimens": true},
		"resources":          object{"limits": object{"cpu": 1}},
		"podSecurityContext": object{"runAsUser": podUser, "runAsGroup": 0, "fsGroup": podFSGroup},
		"extraVolumes":       volumes,
		"extraVolumeMounts":  mounts,
	}
	for _, gpus := range []int{2, 0} {
		k.set("gpu", object{"count": gpus, "pack": claimed("cuda")})
		k.offline(0, "config check --syntax-only /etc/gatehouse/gatehouse.yaml", "")
	}
}

// requireWaiting requires that nodes are live and not ready, for long enough that they could have found each other and elected a leader.
func (k *kubernetes) requireWaiting(ordinals ...int) {
	for range 10 {
		for _, i := range ordinals {
			p := k.pod(i)
			require(k.passes(p, p.container().LivenessProbe), "%s is not live", p.name)
			require(!k.passes(p, p.container().ReadinessProbe), "%s is ready", p.name)
		}
		time.Sleep(time.Second)
	}
}

func (k *kubernetes) startEmpty() {
	k.startNodes(0, 1, 2)
	k.requireWaiting(0, 1, 2)
	k.stopNodes(0, 1, 2)
	k.startNodes(0, 1, 2)
	k.requireWaiting(0, 1, 2)
	k.pod(0).requireConfined()
}

func (k *kubernetes) found() {
	k.admin = k.execOK(k.pod(0), "", "cluster found --organisation Bank")
	k.awaitReady(0, 1, 2)
	k.requireVoters()
	_, err := k.exec(k.pod(0), "", "cluster", "found", "--organisation", "Other")
	require(err != nil, "the cluster was founded twice")

	branch := k.execOK(k.pod(1), k.admin, "client create --name branch --role operator --role auditor --json --profile /dev/stdin")
	k.branch = decode[struct{ Key string }](branch).Key
}

// connect returns a client of the service or of one pod. It trusts only what the administrator's profile does.
func (k *kubernetes) connect(key, host string) *client.Client {
	ca := []byte(decode[api.Profile](k.admin).CA)
	c, err := client.New(client.Config{Server: "https://" + host + ":8443", CA: ca, Key: key, Dial: k.dialByName})
	must(err)
	return c
}

func (k *kubernetes) administer(host string) *client.Client {
	return k.connect(decode[struct{ Key string }](k.admin).Key, host)
}

// members returns the members by their names, as a pod sees them.
func (k *kubernetes) members(p *pod) map[string]api.Member {
	cluster, err := k.administer(p.host()).Cluster(k.ctx)
	must(err)
	members := map[string]api.Member{}
	for _, m := range cluster.Members {
		members[m.Name] = m
	}
	require(len(members) == len(cluster.Members), "a name has two members: %s", encode(cluster.Members))
	return members
}

// requireVoters requires that the cluster has three members, which all vote.
func (k *kubernetes) requireVoters() {
	for i := range k.pods {
		members := k.members(k.pod(i))
		require(len(members) == len(k.pods), "want three members, got %s", encode(members))
		own := members[k.pod(i).name]
		require(own.Role == api.MemberRoleLeader || own.Role == api.MemberRoleVoter, "%s is ready without a vote: %s", own.Name, own.Role)
	}
}

func (k *kubernetes) verifyOne() {
	session, err := k.settings.verify(k.ctx, k.connect(k.branch, serviceHost), "first", "first")
	must(err)
	require(session.State == api.SessionStateApproved, "want an approval, got %s", encode(session))
	k.loads = append(k.loads, &writers{decided: map[string]api.SessionState{session.Id: session.State}})

	for name, m := range k.members(k.pod(0)) {
		require(m.Sizing != nil && m.Sizing.Current.Workers == 1, "%s should have one worker: %s", name, encode(m))
	}
}

func (k *kubernetes) decodePictures() {
	for _, name := range []string{"still.heic", "still.avif", "lossless.jp2", "one.pdf"} {
		picture, err := os.ReadFile(filepath.Join("engine/picture/testdata", name))
		must(err)
		must(os.WriteFile(filepath.Join(k.pod(0).dir, "tmp", name), picture, 0o644))
		k.execOK(k.pod(0), "", "document read --no-text /tmp/"+name)
	}
}
