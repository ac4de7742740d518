package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

// pod is one life of a pod: a container with an address that no earlier one had.
type pod struct {
	name     string
	manifest podManifest
	dir      string // its bundle, and the volumes that end with it
	log      string
	cgroup   string
	network  *testbed.Endpoint
	process  *process.Process // runc

	isEndpoint, isDeleted atomic.Bool // whether the service sends it clients; whether it never will again
}

func (p *pod) container() containerManifest { return p.manifest.Spec.Containers[0] }
func (p *pod) host() string                 { return p.name + "." + peersDomain }

func (k *kubernetes) createPod(name string, manifest podManifest) *pod {
	network, err := k.bed.AddClient(k.ctx)
	must(err)
	p := &pod{name: name, manifest: manifest, network: network, dir: filepath.Join(k.dir, network.Name)}
	p.log = filepath.Join(k.settings.dir, fmt.Sprintf("%02d-%s.log", len(k.created), name))
	must(os.Mkdir(p.dir, 0o755))
	must(os.Chown(p.dir, hostRoot, hostRoot))
	k.created = append(k.created, p)
	k.runContainer(p)
	return p
}

// startNodes creates pods of the StatefulSet, and waits for their startup probes.
func (k *kubernetes) startNodes(ordinals ...int) {
	for _, i := range ordinals {
		p := k.createPod(fmt.Sprintf("%s-%d", helmRelease, i), k.chart.Nodes.Spec.Template)
		k.pods[i].Store(p)
		go k.watchReadiness(p)
	}
	for _, i := range ordinals {
		k.awaitProbe(k.pod(i), k.pod(i).container().StartupProbe)
	}
}

// stopNodes deletes pods of the StatefulSet. Each must exit with 0 within its grace period.
func (k *kubernetes) stopNodes(ordinals ...int) {
	for _, i := range ordinals {
		k.pod(i).isDeleted.Store(true)
	}
	first := k.pod(ordinals[0])
	process.Sleep(k.ctx, time.Duration(first.container().Lifecycle.PreStop.Sleep.Seconds)*time.Second)

	grace := time.Duration(first.manifest.Spec.TerminationGracePeriodSeconds) * time.Second
	stopped := make(chan error, len(ordinals))
	for _, i := range ordinals {
		go func() {
			err := k.pod(i).process.StopWithin(grace)
			k.pods[i].Store(nil)
			stopped <- err
		}()
	}
	for range ordinals {
		must(<-stopped)
	}
}

func (k *kubernetes) pod(ordinal int) *pod { return k.pods[ordinal].Load() }

// passes runs a probe once.
func (k *kubernetes) passes(p *pod, probe probeManifest) bool {
	unverified := &tls.Config{InsecureSkipVerify: true} // as the kubelet does
	c := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DialContext: k.bed.Dial, DisableKeepAlives: true, TLSClientConfig: unverified}}
	answer, err := c.Get(fmt.Sprintf("https://%s:8443%s", p.network.Addr(), probe.HTTPGet.Path))
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}

func (k *kubernetes) awaitProbe(p *pod, probe probeManifest) {
	k.until(p.name+" passes "+probe.HTTPGet.Path, func() bool {
		require(p.process.Runs(), "%s has exited; see %s", p.name, p.log)
		return k.passes(p, probe)
	})
}

// awaitReady waits until the service has these nodes.
func (k *kubernetes) awaitReady(ordinals ...int) {
	for _, i := range ordinals {
		k.awaitProbe(k.pod(i), k.pod(i).container().ReadinessProbe)
		k.until("the service has "+k.pod(i).name, k.pod(i).isEndpoint.Load)
	}
}

// watchReadiness keeps the service's endpoint of a pod up to date.
func (k *kubernetes) watchReadiness(p *pod) {
	for p.process.Runs() && !p.isDeleted.Load() {
		p.isEndpoint.Store(k.passes(p, p.container().ReadinessProbe))
		time.Sleep(time.Second)
	}
	p.isEndpoint.Store(false)
}

// exec runs the program in a pod, as 'kubectl exec -i' does, and returns its output.
func (k *kubernetes) exec(p *pod, input string, args ...string) (string, error) {
	words := append([]string{"--user", "--net", "--target", strconv.Itoa(p.process.PID())}, p.runc("exec", p.name, "gatehouse")...)
	cmd := exec.CommandContext(k.ctx, "nsenter", append(words, args...)...)
	var said bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &said
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s in %s: %w: %s", args, p.name, err, &said)
	}
	return string(out), err
}

// execOK is exec for a command that must succeed.
func (k *kubernetes) execOK(p *pod, input, command string) string {
	out, err := k.exec(p, input, strings.Fields(command)...)
	require(err == nil, "%v\n%.2000s", err, out)
	return out
}

// offline runs a command in the chart's offline pod, which can read the text as a file, and returns the pod's log.
func (k *kubernetes) offline(ordinal int, command, text string) string {
	k.set("offline", object{"node": ordinal, "args": strings.Fields(command), "file": text})
	p := k.createPod(helmRelease+"-offline", k.chart.Offline)
	err := p.process.Wait(waitLimit)
	log, readErr := os.ReadFile(p.log)
	require(errors.Join(err, readErr) == nil, "%s: %v\n%.2000s", command, errors.Join(err, readErr), log)
	return string(log)
}

// removeCgroups removes the pods' cgroups, which their processes must be leaving.
func (k *kubernetes) removeCgroups() (err error) {
	for _, p := range k.created {
		if p.cgroup != "" {
			remove := func(context.Context) error { return os.Remove(p.cgroup) }
			err = errors.Join(err, process.Await(context.Background(), "an empty cgroup", process.KillTime, remove))
		}
	}
	return err
}
