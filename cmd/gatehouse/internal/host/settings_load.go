package host

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"gatehouse/appliance"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// loadSettings reads the configuration file, if any, and validates it together with the flags, which take
// precedence. It returns the positions of the file's keys. Errors: ErrUsage for a flag, ConfigError for the
// file.
//
// Release 0.3.0 accepted suspect values such as 030. An upgrade must neither stop a node that runs with one
// nor change what it does, so they go into r.tolerated and keep their meaning. They are errors for a new
// node, and if r.strict is set.
func (r *runFlags) loadSettings() (map[string]*yaml.Node, error) {
	var where map[string]*yaml.Node
	bad := &ConfigError{file: r.file}
	if r.file != "" {
		if where, bad = readSettings(r.file, r.flags); where == nil { // the file could not be parsed
			return nil, bad
		}
	}
	var flags []string
	for _, w := range r.check() {
		at := where[w.flag]
		known := slices.IndexFunc(bad.mistakes, func(m mistake) bool { return m.Key == w.flag })
		switch {
		case known >= 0: // that mistake is the cause
			bad.mistakes[known].suspect = bad.mistakes[known].suspect && w.suspect
		case w.suspect:
			r.tolerated = append(r.tolerated, w.message)
		case at != nil:
			bad.add(at, w.flag, "%s", strings.ReplaceAll(w.message, "--", ""))
		case r.file != "" && w.missing:
			bad.add(nil, w.flag, "%s is missing", w.flag)
		default:
			flags = append(flags, w.message)
		}
	}
	if err := bad.sortedOrNil(); err != nil {
		if r.strict || slices.ContainsFunc(bad.mistakes, func(m mistake) bool { return !m.suspect }) || !r.config.HasRun() {
			return where, err
		}
		r.tolerated = append(r.tolerated, bad.lines()...)
	}
	if len(flags) > 0 {
		return where, cli.Usagef("%s", strings.Join(flags, "; "))
	}
	return where, nil
}

// invalidSetting describes what is wrong with a flag or its configuration key.
type invalidSetting struct {
	flag, message string
	missing       bool
	suspect       bool // the node can run with it
}

// check runs the validations that flag parsing cannot. Some run only with a configuration file, so that its
// mistakes are reported before the start; for flags, the node reports them itself.
func (r *runFlags) check() (all []invalidSetting) {
	refuse := func(wrong bool, flag, says string) {
		if wrong {
			all = append(all, invalidSetting{flag: flag, message: says})
		}
	}
	c := &r.config
	if c.Data == "" {
		all = append(all, invalidSetting{flag: "data", message: "requires --data DIR", missing: true})
	}
	refuse(c.Stall < 0 || c.Stall > 0 && c.Stall < time.Second, "stall", "--stall must be at least 1s")
	refuse(c.Queue < 0, "queue", "--queue must be at least 0")
	refuse(r.reserve == 0, "reserve", "--reserve must be at least 1")
	refuse(r.days < 1 || r.days > maxApplicantDays, "applicant-days", fmt.Sprintf("--applicant-days must be 1 to %d", maxApplicantDays))
	refuse(c.Attempts.Documents < 2, "applicant-documents", "--applicant-documents must be at least 2")
	if _, err := r.newLogger(io.Discard); err != nil {
		flag := "log-format"
		if strings.Contains(err.Error(), "--log-level") {
			flag = "log-level"
		}
		refuse(true, flag, strings.TrimPrefix(err.Error(), cli.ErrUsage.Error()+": "))
	}
	for _, name := range c.Names {
		if why := explainInvalidHostName(name); why != "" {
			all = append(all, invalidSetting{flag: "name", message: "--name " + why, suspect: true})
		}
	}
	if c.Peers.IsSet() {
		err := c.Peers.Check()
		refuse(err != nil, "peers", fmt.Sprintf("--peers: %v", err))
		refuse(c.Peers.SecretFile == "", "peers", "--peers needs --peers-secret")
		refuse(c.SealFile == "", "peers", "--peers needs --seal-file, on another volume than the data")
	}
	refuse(c.Peers.SecretFile != "" && !c.Peers.IsSet(), "peers-secret", "--peers-secret needs --peers")
	if r.file == "" {
		return all
	}
	refuse(c.Certificate != "" && c.Key == "", "certificate", "--certificate needs --key")
	refuse(c.Key != "" && c.Certificate == "", "key", "--key needs --certificate")
	refuse(!isAddress(c.Listen), "listen", fmt.Sprintf("--listen %q is not an address such as 0.0.0.0:8443", c.Listen))
	refuse(c.Console != "" && !isAddress(c.Console), "console", fmt.Sprintf("--console %q is not an address such as 0.0.0.0:8445", c.Console))
	refuse(c.Capture.Listen != "" && !isAddress(c.Capture.Listen), "capture",
		fmt.Sprintf("--capture %q is not an address such as 0.0.0.0:8446", c.Capture.Listen))
	refuse(c.Capture.Certificate != "" && c.Capture.Key == "", "capture-certificate", "--capture-certificate needs --capture-key")
	refuse(c.Capture.Key != "" && c.Capture.Certificate == "", "capture-key", "--capture-key needs --capture-certificate")
	host, port, _ := net.SplitHostPort(c.Peer)
	refuse(c.Peer != "" && (!isAddress(c.Peer) || host == "" || port == "0" || net.ParseIP(host).IsUnspecified()), "peer",
		fmt.Sprintf("--peer %q must be a HOST:PORT that the other servers can reach", c.Peer))
	refuse(c.PeerListen != "" && !isAddress(c.PeerListen), "peer-listen", fmt.Sprintf("--peer-listen %q is not an address such as 0.0.0.0:8444", c.PeerListen))
	refuse(r.call.Workers < 0, "workers", "--workers must be at least 1")
	// Earlier releases had no limit, so a node with more workers must still start.
	refuse(r.strict && r.call.Workers > appliance.MaxWorkers, "workers", fmt.Sprintf("--workers must be 1 to %d", appliance.MaxWorkers))
	if devices, _, err := cli.ParseDevices(r.call.Device); err != nil {
		refuse(true, "device", strings.TrimPrefix(err.Error(), cli.ErrUsage.Error()+": "))
	} else if !r.packOptional {
		refuse(len(devices) > 0 && r.call.CUDA.Pack == "", "runtime", "--device "+r.call.Device+" needs --runtime, the CUDA pack of this release")
	}
	return all
}

// isAddress reports whether s is HOST:PORT with a numeric port.
func isAddress(s string) bool {
	_, port, err := net.SplitHostPort(s)
	if err != nil {
		return false
	}
	_, err = strconv.ParseUint(port, 10, 16)
	return err == nil
}
