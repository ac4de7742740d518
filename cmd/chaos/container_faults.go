package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
)

// underLoad runs a change while writes and verifications go to the service. The names of its figures begin with prefix.
func (k *kubernetes) underLoad(prefix string, change func()) {
	branches := []*client.Client{k.connect(k.branch, serviceHost), k.connect(k.branch, serviceHost), k.connect(k.branch, serviceHost)}
	ctx, rest := context.WithCancel(k.ctx)
	w := startWriters(ctx, k.branch, branches)
	defer w.stop()
	defer rest()
	w.all.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			w.fail(ctx, w.verify(ctx, k.settings, branches[0], fmt.Sprint(prefix, " customer ", n)))
		}
	})

	began := time.Now()
	change()
	away, err := w.longestOutage(began)
	must(err)
	rest()
	w.stop()
	require(len(w.decided) > 0, "no verification has ended")

	k.loads = append(k.loads, w)
	k.figures.info(prefix+"_writes", float64(len(w.acknowledged)), "sessions")
	k.figures.info(prefix+"_verifications", float64(len(w.decided)), "verifications")
	k.figures.goal(prefix+"_writes_away", seconds(away), "s", "<=", 10) // as for a rolling upgrade of servers
	k.requireIntact()
}

// requireIntact requires three voters, each of which has all that was ever acknowledged.
func (k *kubernetes) requireIntact() {
	k.awaitReady(0, 1, 2)
	k.requireVoters()
	for i := range k.pods {
		for _, w := range k.loads {
			lost, err := w.lost(k.ctx, k.connect(k.branch, k.pod(i).host()))
			must(err)
			require(lost == 0, "%s has lost %d sessions", k.pod(i).name, lost)
		}
	}
}

func (k *kubernetes) changeAddresses() {
	before := k.members(k.pod(0))
	k.stopNodes(0, 1, 2)
	k.startNodes(0)
	k.requireWaiting(0)
	k.startNodes(1, 2)
	k.requireIntact()
	for name, m := range k.members(k.pod(0)) {
		require(m.Node == before[name].Node, "a restart has changed the id of %s", name)
	}
}

// deleteVolumes deletes volumes of a stopped node: "data", "key" or both.
func (k *kubernetes) deleteVolumes(ordinal int, volumes ...string) {
	for _, volume := range volumes {
		claim := k.claim(fmt.Sprintf("%s-%s-%d", volume, helmRelease, ordinal))
		_, err := os.Stat(claim)
		must(err)
		must(os.RemoveAll(claim))
	}
}

// loseVolume takes the first node, which is the one that could found a second cluster.
func (k *kubernetes) loseVolume() {
	k.secret = rand.Text() + rand.Text()
	for i := range k.pods {
		k.volume(k.pod(i), "secret")
	}

	name := k.pod(0).name
	former := k.members(k.pod(0))[name].Node
	k.underLoad("container_lost_volume", func() {
		k.stopNodes(0)
		k.deleteVolumes(0, "data")
		k.startNodes(0)
		k.awaitReady(0)
	})
	require(k.members(k.pod(0))[name].Node != former, "%s has kept its id without its data", name)
}

// replace replaces a pod as the StatefulSet's controller does, which goes on as soon as the new one is ready.
func (k *kubernetes) replace(ordinal int) {
	k.stopNodes(ordinal)
	k.startNodes(ordinal)
	k.awaitReady(ordinal)
}

func (k *kubernetes) replaceImage() {
	k.set("image", "next")
	k.underLoad("container_rollout", func() {
		for _, i := range []int{2, 1, 0} {
			k.replace(i)
		}
	})
	for i := range k.pods {
		status, err := k.administer(k.pod(i).host()).Status(k.ctx)
		must(err)
		require(status.Version == k.versions["next"], "%s runs %s, want %s", k.pod(i).name, status.Version, k.versions["next"])
	}
}

// lackGPU mounts the CUDA pack if it was put beside the releases, and an empty volume otherwise.
func (k *kubernetes) lackGPU() {
	const pack = "gatehouse-cuda.pack"
	must(os.MkdirAll(k.claim("cuda"), 0o755))
	built := filepath.Join(k.settings.releases, pack)
	_, err := os.Stat(built)
	hasPack := err == nil
	if hasPack {
		must(process.Run(k.ctx, nil, "cp", built, k.claim("cuda")))
	}

	k.set("gpu", object{"count": 1, "pack": claimed("cuda")})
	k.replace(2)
	if hasPack {
		_, err := os.Stat(k.claim("data-" + k.pod(2).name + "/data/cuda/libcudnn.so.9"))
		require(err == nil, "the pack was not unpacked onto the data volume: %v", err)
	}
	k.set("gpu", object{"count": 0})
}

func (k *kubernetes) loseKey() {
	k.stopNodes(2)
	k.deleteVolumes(2, "key")
	k.startNodes(2)
	k.requireWaiting(2)

	k.stopNodes(2)
	k.deleteVolumes(2, "data")
	k.startNodes(2)
	k.requireIntact()
}

func (k *kubernetes) loseMajority() {
	k.stopNodes(0, 2)
	k.deleteVolumes(0, "data", "key")
	k.deleteVolumes(2, "data", "key")
	k.startNodes(0, 2)
	k.requireWaiting(0, 2)
	k.stopNodes(0, 1, 2)

	const command = "data recover --data /var/lib/gatehouse/data"
	const withPeers = command + " --peers /etc/gatehouse-offline/file"
	peers := k.offline(1, command, "")
	cluster := regexp.MustCompile(`clu_\w+`).FindString(k.offline(1, withPeers, peers))
	k.offline(1, withPeers+" --cluster "+cluster, peers)
	k.startNodes(0, 1, 2)
	k.requireIntact()
}

func (k *kubernetes) restoreAll() {
	p := k.pod(0)
	k.execOK(p, k.admin, "backup enable --to /mnt/backup --keys-to /mnt/backup-keys --new-secret --secret-file /tmp/secret --profile /dev/stdin")
	k.execOK(p, k.admin, "backup now --profile /dev/stdin")
	secret, err := os.ReadFile(filepath.Join(p.dir, "tmp/secret"))
	must(err)

	k.stopNodes(0, 1, 2)
	for i := range k.pods {
		k.deleteVolumes(i, "data", "key")
	}
	k.startNodes(0, 1, 2)
	k.execOK(k.pod(0), string(secret),
		"restore --from /mnt/backup --keys-from /mnt/backup-keys --data /var/lib/gatehouse/data --seal-file /var/lib/gatehouse-key/key --secret-file -")
	k.requireIntact()
}
