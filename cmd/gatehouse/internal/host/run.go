package host

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"gatehouse"
	"gatehouse/appliance"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/web/capture"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func RunCommand() cli.Command {
	return cli.Command{
		Name: "run", Summary: "run a node in the foreground", Args: "--config FILE | --data DIR",
		Manual: `
Runs a node on a data directory, which is created at the first start. It serves the
API over HTTPS (TLS 1.3) until it is interrupted, and then completes the requests in
progress.

Settings come from the configuration file (--config) and from flags. Flags override the
file. Each flag below, except --config, --json and --jsonl, is also a key of the file.
'gatehouse config example' prints an example file, and 'gatehouse config check' tests
whether the node would start. 'gatehouse install' sets the node up as a service.

A new node refuses to start if the file has an ambiguous YAML value, such as 030
(octal). A node that has run before logs an error and starts anyway.

The first start prints a one-time setup code. Use it with 'gatehouse setup' to get
the first administrator's credential. Until then, every start prints a new code.

Keys: the first start creates a key file beside the data directory (DIR.seal, or
--seal-file), which unseals the node at every start. Anyone who has both the data and
the key file can read everything, so move the file to another medium, and add a
passphrase or shares ('gatehouse seal add'). After moving it, start the node with
--seal-file and the new path, which it then remembers. Without a key file the node
starts sealed and waits for 'gatehouse unseal'.

HSM: with --hsm-library, --hsm-token and --hsm-pin-file, 'gatehouse seal add hsm' adds
a slot in a PKCS#11 token. The node then unseals itself without a key file.

Console: reviewers, compliance, auditors and administrators open
https://HOST:PORT/console in a browser. With --console, the console has an address of
its own, so that a firewall can separate staff from branch systems.

Capture page: customers open the links of 'gatehouse session link' on their own phones.
With --capture, the page has an address of its own that serves nothing else, so that a
reverse proxy can publish it. --capture-url is the proxy's public address, with which
the links start; give every node the same one. --capture-proxy names the proxy, so that
the rate limits apply to each customer's address and not to the proxy's.

Certificate: the node creates a self-signed certificate at the first start
(DIR/tls/cert.pem), which clients pin with --ca. The certificate includes the names from
--name and --listen. If you change these names later, the node keeps the certificate,
because clients would reject a new one. It only reports the missing names. To add them,
delete cert.pem, restart the node, and give the new file to all clients.

To use the bank's own certificate, pass --certificate and --key. The node reloads these
files when they change, without a restart. So it does --capture-certificate and
--capture-key.

Cluster: --peer sets the address at which other nodes connect to this one. It is
remembered for later starts. A node needs it to invite others ('gatehouse cluster
invite') or to join a cluster ('gatehouse cluster join'). When a cluster node starts, it
waits until a majority of the voting nodes answers. Meanwhile /livez works, and all
other requests fail with an error that explains the wait. A leader that is shut down
normally hands over leadership first.

--forward sends every audit event to the bank's own log collection, in order and at
least once, without delaying requests. It takes one of two forms:

  syslog+tls://HOST:6514?ca=FILE   syslog over TLS (RFC 5424). Add cert=FILE&key=FILE
                                   if the receiver requires a client certificate, and
                                   name=HOST if its own certificate has another name
  file:///PATH                     lines of JSON; logrotate may move the file

Add from=now to skip earlier events. 'gatehouse status' and the metrics show how far
behind each destination is. In a cluster the leader forwards, so after a change of
leader the JSON lines are spread over several nodes: collect them from all nodes, and
sort by log and seq.

Events are up to 17 KiB long. Many syslog receivers cut messages at 2 or 8 KiB: raise
their limit (rsyslog: maxMessageSize), or add max=BYTES to get a summary of each event
that is longer.

Faces: only a person who was approved is enrolled as a customer. The faces of other
applicants are kept for --applicant-days, or until their case is decided if that is
later. If the same face is used with several documents in that time, the session goes to
review (duplicate.attempts). Start every node of a cluster with the same values of
--applicant-days and --applicant-documents.

Specimens (the fictional state UTO, an overprint such as SPECIMEN, an all-zero number)
are never approved automatically. For a demonstration, --accept-specimens or
GATEHOUSE_ACCEPT_SPECIMENS=1 waives this one check. The waiver is shown by 'gatehouse
status' and in each affected decision. Use the same setting on all nodes. Test tenants
need no flag.

Demo: --demo prints a link that signs in to the console with every role, without a
password or an authenticator. It works after 'gatehouse setup', until the node stops.
The flag needs a new directory or one that was created with it, a loopback address, and
no --peer. A demo directory never starts without the flag.

Webhooks ('gatehouse help webhook add') are sent only to private networks (10.0.0.0/8,
172.16.0.0/12, 192.168.0.0/16, fc00::/7). If --webhook-allow is set, they are sent only
to the networks that it lists. To send to the node's own addresses (127.0.0.1), you must
list them. Link-local addresses and the metadata services of clouds are never allowed.
Certificates must come from a CA that the host trusts, or that is in the file given by
--webhook-ca. In a cluster the leader sends, so start every node with the same settings.
Both flags also apply to connectors ('gatehouse help connector list').

The identity provider that signs in a tenant's staff ('gatehouse help user provider
set') must also be in a private network. If --provider-allow is set, the provider must
be in one of the networks that it lists.

The node logs to standard error. The log contains no personal data and no keys. The node
needs no signal after a log rotation or for a new certificate. SIGHUP applies 'workers'
and 'device' if they have changed in the configuration file; see also 'gatehouse help
cluster resize'. To be able to add a GPU that way, start the node with --runtime.

User: run the node as a dedicated user, not as root. To hand an existing node to another
user, stop it and run 'chown -R USER DIR DIR.seal'.

Exit codes: 0 stopped on request; 1 failure; 2 wrong usage; 10 the disk is full; 11 the
disk failed; 12 the log, state, keys or signed checkpoints are damaged or inconsistent
('gatehouse data check' shows details), or the node is already running and this is a
copy of its data directory; 13 a newer release of gatehouse wrote an entry that this one
does not know; 14 the node was removed from its cluster; 15 a promoted standby has
replaced the cluster. After exit codes 12 to 15, a restart does not help.

Example:
  gatehouse run --data /var/lib/gatehouse --listen 0.0.0.0:8443 --name idv.bank.example`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var r runFlags
			r.define(fs)
			return r.run
		},
	}
}

// define defines a node's flags, which are also the keys of its configuration file.
func (r *runFlags) define(fs *flag.FlagSet) {
	r.flags = fs
	fs.StringVar(&r.file, "config", "", "read the settings from this `FILE` ('gatehouse config example'); flags override it")
	fs.StringVar(&r.config.Data, "data", "", "store all data in this `DIR`")
	fs.StringVar(&r.config.Listen, "listen", "127.0.0.1:8443", "serve the API on this `ADDRESS`")
	fs.StringVar(&r.config.Console, "console", "", "serve the console on this `ADDRESS` instead of the API's")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		r.config.Names = append(r.config.Names, s)
		return nil
	}}, "name", "host `NAME` or address to include in the node's own certificate; may be repeated")
	fs.StringVar(&r.config.Certificate, "certificate", "", "PEM `FILE` with the API's certificate and its chain")
	fs.StringVar(&r.config.Key, "key", "", "PEM `FILE` with the certificate's key")
	fs.StringVar(&r.config.Capture.Listen, "capture", "", "serve the capture page, and nothing else, on this `ADDRESS` instead of the API's")
	fs.Var(&validatedFlag{check: func(s string) error {
		r.config.Capture.URL = s
		_, err := capture.ParseBase(s)
		return err
	}}, "capture-url", "the `URL` at which customers reach the capture page, for example https://id.bank.example (default: the node's address)")
	fs.StringVar(&r.config.Capture.Certificate, "capture-certificate", "", "PEM `FILE` with the certificate of --capture and its chain (default: the API's)")
	fs.StringVar(&r.config.Capture.Key, "capture-key", "", "PEM `FILE` with that certificate's key")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		p, err := capture.ParseProxy(s)
		r.config.Capture.Proxies = append(r.config.Capture.Proxies, p)
		return err
	}}, "capture-proxy", "trust X-Forwarded-For from the reverse proxy at this address or `NETWORK`; may be repeated")
	fs.StringVar(&r.config.SealFile,
		"seal-file", "", "`PATH` of the key file: where the first start creates it, or where you moved it (default: DIR.seal, then the last path used)")
	cli.DefineHSM(fs, &r.config.HSM)
	fs.StringVar(&r.config.Peer, "peer", "", "`HOST:PORT` at which the other nodes of a cluster connect to this one (default: as at the previous start)")
	fs.StringVar(&r.config.PeerListen, "peer-listen", "", "listen for the other nodes on this `ADDRESS` (default: that of --peer)")
	fs.StringVar(&r.config.Name, "node-name", "", "human-readable `NAME` of the node, for example server-1 (default: as before)")
	defineLocation(fs, &r.config.Location)
	fs.IntVar(&r.config.Queue, "queue", 0, "queue at most `N` verifications (default 0: 32 per worker in a burst, 1.5 s of work under sustained overload)")
	fs.IntVar(&r.days, "applicant-days", 30, "keep the face of a person who was not approved for `N` days")
	fs.IntVar(&r.config.Attempts.Documents, "applicant-documents", 3,
		"send a session to review when the same face is used with its `N`th document within --applicant-days")
	fs.DurationVar(&r.config.Stall, "stall", 0,
		"if a disk write takes longer than this `TIME`, give up leadership or exit with code 11; an eighth of it raises disk_slow (default 4s)")
	fs.Uint64Var(&r.reserve, "reserve", 1024, "refuse new evidence when less than this many `MiB` of disk space are free")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		r.config.Forward = append(r.config.Forward, s)
		_, err := forwarding.ParseSink(s)
		return err
	}}, "forward", "forward the audit logs to this `ADDRESS`; may be repeated")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		p, err := egress.ParseNetwork(s)
		r.config.WebhookNetworks = append(r.config.WebhookNetworks, p)
		return err
	}}, "webhook-allow", "send webhooks to this `NETWORK`, for example 10.1.0.0/16; may be repeated (default: private networks)")
	fs.Var(&validatedFlag{check: func(s string) error {
		r.config.WebhookAuthority = s
		return egress.CheckAuthority(s)
	}}, "webhook-ca", "PEM `FILE` with additional CAs to trust for webhook receivers")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		p, err := egress.ParseNetwork(s)
		r.config.ProviderNetworks = append(r.config.ProviderNetworks, p)
		return err
	}}, "provider-allow", "connect to an identity provider in this `NETWORK`; may be repeated (default: private networks)")
	fs.StringVar(&r.config.FontsDir, "fonts-dir", "", "`DIR` with .ttf, .otf or .ttc fonts for further scripts in PDF reports")
	cli.DefineAcceptSpecimens(fs)
	fs.BoolVar(&r.config.Demo, "demo", false, "create or open a demo directory, with a link that signs in with every role; only on loopback")
	fs.StringVar(&r.level, "log-level", "info", "log messages of this `LEVEL` and above: debug, info, warn, error")
	fs.StringVar(&r.format, "log-format", "text", "log in this `FORMAT`: text or json")
}

// maxApplicantDays limits --applicant-days. Detecting repeated attempts does not justify keeping a face
// longer.
const maxApplicantDays = 365

type runFlags struct {
	call          *cli.Call
	flags         *flag.FlagSet
	file          string // the configuration file
	config        appliance.Config
	reserve       uint64
	days          int // how long an applicant's face is kept
	level, format string
	strict        bool     // refuse suspect values even if the node has run before
	packOptional  bool     // accept a GPU without a CUDA pack, which the caller reports itself
	standby       bool     // refuse a directory that is not, and never was, a standby's
	tolerated     []string // suspect values that loadSettings accepted
}

// clockOffsetVariable names a file with a duration by which the node's clock is shifted. Cluster tests need a
// skewed clock, and there is no other way to shift a Go program's clock.
const clockOffsetVariable = "GATEHOUSE_CLOCK_OFFSET"

// offsetClock returns a clock shifted by the duration in file, which it rereads at most ten times a second.
func offsetClock(file string) func() time.Time {
	var mu sync.Mutex
	var read time.Time
	var by time.Duration
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		now := time.Now()
		if now.Sub(read) > 100*time.Millisecond {
			read = now
			if b, err := os.ReadFile(file); err == nil {
				if d, err := time.ParseDuration(strings.TrimSpace(string(b))); err == nil {
					by = d
				}
			}
		}
		return now.Add(by)
	}
}

// startupInfo is what a node prints when it starts.
type startupInfo struct {
	Address     string `json:"address"`
	Console     string `json:"console"`
	Capture     string `json:"capture"` // what capture links start with
	Certificate string `json:"certificate"`
	Fingerprint string `json:"fingerprint_sha256"`
	// MissingNames lists the names that were configured after the certificate was created.
	MissingNames []string `json:"missing_names,omitempty"`
	Sealed       bool     `json:"sealed"`
	SetupCode    string   `json:"setup_code,omitempty"`
	DemoLink     string   `json:"demo_link,omitempty"`
}

func (r *runFlags) run(ctx context.Context, c *cli.Call, args []string) error {
	r.call = c
	if err := cli.CheckArgs(args); err != nil {
		return err
	}
	reload := newReloader(r.file, r.flags)
	where, err := r.loadSettings()
	if err != nil {
		return err
	}
	r.config.Attempts.Keep = time.Duration(r.days) * 24 * time.Hour
	r.config.Tail = &health.LogTail{}
	log, err := r.newLogger(io.MultiWriter(c.Err, r.config.Tail))
	if err != nil {
		return err
	}
	for _, mistake := range r.tolerated {
		// An error, so that no log level hides it.
		log.Error("ambiguous setting; the node interprets it as earlier releases did", "mistake", mistake)
	}
	if r.config.AcceptSpecimens, err = cli.AcceptsSpecimens(r.flags); err != nil {
		return err
	}
	// Set the number of engine workers before GOMAXPROCS is changed.
	if c.Workers == 0 {
		c.Workers = runtime.NumCPU()
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(appliance.MaxProcs())
	}
	if os.Getenv("GOGC") == "" {
		defer runtime.KeepAlive(appliance.Ballast())
		go appliance.PaceCollector(ctx)
	}
	c.CUDA.Dir = filepath.Join(r.config.Data, "cuda")
	if r.config.Engine, r.config.Builtin, err = c.NodeEngineConfig(); err != nil {
		return err
	}
	hasCUDA := c.CUDA.Pack != ""
	if hasCUDA && len(r.config.Engine.Runtime.Devices) == 0 {
		if err := c.PrepareForGPUs(&r.config.Engine); err != nil { // the CPU does not need the pack
			hasCUDA, r.config.CUDAError = false, err
			log.Error("no GPU can be added until the node restarts with a usable CUDA pack", "error", err)
		}
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		if r.config.SBOM, err = gatehouse.SBOM(info, c.Build.Version); err != nil {
			return err
		}
	}
	ended, lose := context.WithCancelCause(ctx) // cancelled when this process must end
	defer lose(nil)
	gpus := &gpuFaultLog{}
	if hasCUDA {
		if gpus, err = openGPUFaultLog(c.CUDA.Dir, r.config.Engine.Runtime.Devices, time.Now()); err != nil {
			return err
		}
		for name, until := range gpus.Resting {
			log.Warn("GPU is not used for now: it crashed the previous process", "device", name, "until", until)
		}
		r.config.GPUs, r.config.Engine.Runtime.SuspendedUntil = gpus, gpus.Resting
		r.config.Engine.Runtime.Lost = func(device string, cause error) {
			log.Error("GPU lost: the node hands over and restarts", "device", device, "error", cause)
			lose(gpuLostError(device))
		}
	}
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	r.config.Version, r.config.Manual, r.config.Log, r.config.Reserve = c.Build.Version, c.Build.Manual, log, r.reserve<<20
	if file := os.Getenv(clockOffsetVariable); file != "" {
		log.Warn("the clock is shifted, for tests", "by", file)
		r.config.Now = offsetClock(file)
	}
	if node, err := r.runStandby(ctx, c); !node {
		return c.FailWithNodeCode(err)
	}
	n, err := appliance.New(r.config)
	if err != nil {
		return err
	}
	if err := n.Open(ctx); err != nil {
		if s := (*appliance.SettingError)(nil); errors.As(err, &s) && where[s.Setting] != nil {
			err = fmt.Errorf("%s:%d: %w", r.file, where[s.Setting].Line, err)
		}
		return c.FailWithNodeCode(err)
	}
	reload.workers, reload.device = c.Workers, c.Device
	go reload.run(ended, hangup, n, log)
	r.printStartupInfo(c, n)
	if err := notifyReady(ctx, n); err != nil {
		log.Warn("cannot notify the service manager that the node is ready", "error", err)
	}
	if err := n.Run(ended); err != nil {
		log.Error("the node stops", "error", err)
		return c.FailWithNodeCode(err) // Close would block on whatever is hanging
	}
	if err := n.Close(); err != nil || gpus.path == "" {
		return err
	}
	lost, _ := context.Cause(ended).(gpuLostError)
	if err := gpus.recordExit(string(lost), time.Now()); err != nil || lost == "" {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}

// gpuLostError names the GPU whose loss makes the node restart.
type gpuLostError string

func (l gpuLostError) Error() string { return string(l) + " is no longer usable by this process" }

// notifyReady tells the service manager, if there is one, that the node is serving.
func notifyReady(ctx context.Context, n *appliance.Node) error {
	context.AfterFunc(ctx, func() { _, _ = daemon.SdNotify(false, daemon.SdNotifyStopping) }) // the manager notices the exit anyway
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady+"\nSTATUS=serves https://"+n.Address())
	return err
}

func (r *runFlags) printStartupInfo(c *cli.Call, n *appliance.Node) {
	s := startupInfo{"https://" + n.Address(), "https://" + n.ConsoleAddress() + "/console", n.CaptureURL() + "/capture", n.CertificateFile(),
		n.Fingerprint(), n.MissingNames(), n.Sealed(), n.SetupCode(), n.DemoLink()}
	if c.JSON || c.JSONL {
		c.Print(s)
		return
	}
	others := ""
	if n.ListensOnAll() {
		others = ", and the same port on all other addresses of this server"
	}
	fmt.Fprintf(c.Out, "gatehouse %s serves %s%s\n  console      %s\n  certificate  %s\n  sha256       %s\n", c.Build.Version,
		s.Address, others, s.Console, s.Certificate, s.Fingerprint)
	if r.config.Capture.Listen != "" || r.config.Capture.URL != "" {
		fmt.Fprintf(c.Out, "  capture      %s (listens on %s)\n", s.Capture, n.CaptureAddress())
	}
	if len(s.MissingNames) > 0 {
		fmt.Fprintf(c.Out, "  missing      %s (clients cannot connect by this name; see 'gatehouse help run')\n", strings.Join(s.MissingNames, ", "))
	}
	if s.DemoLink != "" {
		fmt.Fprintf(c.Out, "  demo         %s (the browser will warn about a self-signed certificate)\n", s.DemoLink)
	}
	if s.Sealed {
		fmt.Fprint(c.Out, "  sealed       waiting for 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE\n")
	}
	if s.SetupCode != "" {
		fmt.Fprintf(c.Out, "\nThis node is not set up yet. Use this one-time code:\n\n  gatehouse setup --server %s --ca %s --code %s\n\n",
			s.Address, s.Certificate, s.SetupCode)
	}
}

func (r *runFlags) newLogger(w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(r.level)); err != nil {
		return nil, fmt.Errorf("%w: --log-level %q; use debug, info, warn or error", cli.ErrUsage, r.level)
	}
	options := &slog.HandlerOptions{Level: level}
	switch r.format {
	case "text":
		return slog.New(slog.NewTextHandler(w, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return nil, fmt.Errorf("%w: --log-format %q; use text or json", cli.ErrUsage, r.format)
}
