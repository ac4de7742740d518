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
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/text/language"

	"gatehouse/appliance"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/web/capture"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
)

func RunCommand() cli.Command {
	var r runFlags
	return cli.Command{
		Name: "run", Summary: "run a node in the foreground", Args: "--config FILE | --data DIR",
		Manual: `
Runs a node on a data directory, which is created at the first start. It serves the
API and the console over HTTPS until it is interrupted, and then completes the requests
in progress. 'gatehouse install' sets the node up as a service.

Settings come from the file --config and from flags, which override it. Each flag below,
except --config, --json and --jsonl, is also a key of the file.

The first start creates a TLS certificate (DIR/tls/cert.pem) and a key file
(DIR.seal). Anyone who has both the data and the key file can read everything. Each start
prints a new setup code until you use one with 'gatehouse setup'. With --peers, a node
without data instead joins the others, or waits for 'gatehouse cluster found'.

The manual explains the settings:

  docs/operations/configure.md    TLS certificate, load balancer, capture page
  docs/operations/keys.md         key file, HSM
  docs/operations/containers.md   --peers, --group-access
  docs/operations/monitoring.md   logs, --forward
  docs/evaluate/architecture.md   ports, --webhook-allow, --provider-allow

Exit codes: 0 stopped on request; 1 failure; 2 wrong usage; 10 the disk is full; 11 the
disk failed; 12 the data is damaged ('gatehouse data check'), or is a copy of a running
node's; 13 the log needs a newer release; 14 the node was removed from its cluster; 15 a
promoted standby has replaced the cluster. After 12 to 15, a restart does not help.

Example:
  gatehouse run --demo --data demo
  gatehouse run --data /var/lib/gatehouse --listen 0.0.0.0:8443 --name idv.bank.example`,
		Flags: r.define,
		Run:   r.run,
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
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		r.config.Peers.Addresses = append(r.config.Peers.Addresses, s)
		return nil
	}}, "peers", "`HOST:PORT` of each node, including this one, of a cluster that starts from one configuration; may be repeated")
	fs.StringVar(&r.config.Peers.SecretFile, "peers-secret", "", "`FILE` with the secret with which the --peers admit each other")
	fs.BoolVar(&r.config.GroupAccess, "group-access", false, "accept key files that their group can access, as Kubernetes' fsGroup leaves them")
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
	}}, "webhook-allow",
		"reach webhooks and connectors in this `NETWORK`, such as 10.1.0.0/16; may be repeated (default: none, or private networks in a trial)")
	fs.Var(&validatedFlag{check: func(s string) error {
		r.config.WebhookAuthority = s
		return egress.CheckAuthority(s)
	}}, "webhook-ca", "PEM `FILE` with additional CAs to trust for webhook receivers")
	fs.Var(&validatedFlag{many: true, check: func(s string) error {
		p, err := egress.ParseNetwork(s)
		r.config.ProviderNetworks = append(r.config.ProviderNetworks, p)
		return err
	}}, "provider-allow", "connect to an identity provider in this `NETWORK`; may be repeated (default: none, or private networks in a trial)")
	fs.Var(&validatedFlag{many: true, check: r.config.ProviderProxies.Add},
		"provider-proxy", "reach an identity provider's host through a proxy, as `HOST=URL`; may be repeated")
	fs.StringVar(&r.config.FontsDir, "fonts-dir", "", "`DIR` with .ttf, .otf or .ttc fonts for further scripts in PDF reports")
	cli.DefineAcceptSpecimens(fs)
	fs.BoolVar(&r.config.Demo, "demo", false, "create or open a trial with a link that signs in with every role; only on loopback")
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
		return clock.Shift(now, by)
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
	Trial        bool     `json:"trial,omitempty"`
	SetupCode    string   `json:"setup_code,omitempty"`
	DemoLink     string   `json:"demo_link,omitempty"`
	Warning      string   `json:"warning,omitempty"`
}

// leastAddressSpace is in GiB. A node with one worker has started under a limit of 4.8, and failed under 4.3.
const leastAddressSpace = 5

// checkAddressSpace refuses a limit under which some allocation would fail later, with an error that hides its cause.
func checkAddressSpace() error {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil || limit.Cur >= leastAddressSpace<<30 {
		return nil
	}
	return fmt.Errorf("the address space is limited to %.1f GiB, and a node needs at least %d; remove the limit (LimitAS in the unit, or ulimit -v), "+
		"and limit the memory instead (MemoryMax)", float64(limit.Cur)/(1<<30), leastAddressSpace)
}

func (r *runFlags) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkAddressSpace(); err != nil {
		return err
	}
	r.call = c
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
	if err := r.chooseWaivers(c); err != nil {
		return err
	}
	// Set the number of engine workers before GOMAXPROCS is changed.
	if c.Workers == 0 {
		c.Workers = cgroup.Cores()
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
	if devices := r.config.Engine.Runtime.Devices; hasCUDA || len(devices) > 0 {
		if err := c.PrepareForGPUs(&r.config.Engine); err != nil {
			if !hasCUDA { // a mistake in the flags, not a fault of the server
				return err
			}
			hasCUDA, r.config.CUDAError = false, err
			log.Error("no GPU can be used until the node restarts with a usable CUDA pack", "error", err)
			for i, d := range devices {
				devices[i] = gpuWithoutPack{d, err}
			}
		}
	}
	r.config.Font = assets.Font
	if info, ok := debug.ReadBuildInfo(); ok {
		if r.config.SBOM, err = assets.SBOM(info, c.Build.Version); err != nil {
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
		r.config.Engine.Runtime.Lost = restartUnlessHung(log, lose)
	}
	hangup := make(chan os.Signal, 1)
	signal.Ignore(syscall.SIGHUP) // it cancels other commands, but a node reloads
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	r.config.Version, r.config.Manual, r.config.Log, r.config.Reserve = c.Build.Version, c.Build.Manual, log, r.reserve<<20
	if file := os.Getenv(clockOffsetVariable); file != "" {
		log.Warn("the clock is shifted, for tests", "by", file)
		r.config.Now = offsetClock(file)
	}
	if err := r.awaitCluster(ctx, c); err != nil || ctx.Err() != nil {
		return c.FailWithNodeCode(err)
	}
	if node, err := r.runStandby(ctx, c); !node {
		return c.FailWithNodeCode(err)
	}
	r.config.StillStopping = postponeKill
	n, err := appliance.New(r.config)
	if err != nil {
		return err
	}
	reload.workers, reload.device = c.Workers, c.Device
	serve := func(n *appliance.Node) error {
		if err := n.Open(ctx); err != nil {
			if s := (*appliance.SettingError)(nil); errors.As(err, &s) && where[s.Setting] != nil {
				err = fmt.Errorf("%s:%d: %w", r.file, where[s.Setting].Line, err)
			}
			return err
		}
		serving, stop := context.WithCancel(ended)
		defer stop()
		go reload.run(serving, hangup, n, log)
		r.printStartupInfo(c, n)
		if err := notifyReady(ctx, n); err != nil {
			log.Warn("cannot notify the service manager that the node is ready", "error", err)
		}
		err := n.Run(serving)
		if err != nil {
			log.Error("the node stops", "error", err)
		}
		return err
	}
	for err := serve(n); err != nil; err = serve(n) {
		if n, err = n.Successor(err); err != nil {
			return c.FailWithNodeCode(err) // Close would block on whatever is hanging
		}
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

// stopStall is how long the service manager waits for a stopping node that makes no progress, as TimeoutStopSec in the unit.
const stopStall = 5 * time.Minute

// postponeKill tells the service manager, if there is one, that the node needs more time to stop.
func postponeKill() {
	_, _ = daemon.SdNotify(false, fmt.Sprint("EXTEND_TIMEOUT_USEC=", stopStall.Microseconds())) // a killed node rebuilds its galleries
}

func (r *runFlags) printStartupInfo(c *cli.Call, n *appliance.Node) {
	s := startupInfo{
		Address:      "https://" + n.Address(),
		Console:      "https://" + n.ConsoleAddress() + "/console",
		Capture:      n.CaptureURL() + "/capture",
		Certificate:  n.CertificateFile(),
		Fingerprint:  n.Fingerprint(),
		MissingNames: n.MissingNames(),
		Sealed:       n.Sealed(),
		SetupCode:    n.SetupCode(),
		DemoLink:     n.DemoLink(),
	}
	if n.UsesStarterPack() {
		s.Warning = pack.StarterWarning
	}

	s.Trial = n.IsTrial()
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
		fmt.Fprintf(c.Out, "  missing      %s (clients cannot connect by this name; see 'gatehouse manual docs/operations/configure.md')\n",
			strings.Join(s.MissingNames, ", "))
	}
	if s.Trial {
		fmt.Fprintf(c.Out, "  trial        %s\n", health.TrialWarning)
	}
	if s.Warning != "" {
		fmt.Fprintf(c.Out, "  warning      %s\n", s.Warning)
	}
	if s.DemoLink != "" {
		fmt.Fprintf(c.Out, "  demo         %s (the browser will warn about the certificate)\n", s.DemoLink)
	}
	if s.Sealed {
		fmt.Fprint(c.Out, "  sealed       waiting for 'gatehouse unseal' with --file, --hsm, --passphrase-file FILE or --share-file FILE\n")
	}
	if s.SetupCode != "" {
		fmt.Fprintf(c.Out, "\nThis node is not set up yet. Use this one-time code:\n\n  gatehouse setup --server %s --ca %s --code %s\n\n",
			s.Address, s.Certificate, s.SetupCode)
	}
}

// chooseWaivers sets what the node waives. A test's waiver for specimens replaces the environment variable, which tests set
// for earlier releases, and which would make a trial.
func (r *runFlags) chooseWaivers(c *cli.Call) (err error) {
	r.config.Waivers.Conditions = slices.Contains(c.Build.Waivers, "conditions")
	if slices.Contains(c.Build.Waivers, "specimens") && !c.IsSet(cli.AcceptSpecimensFlag) {
		r.config.Waivers.Specimens = true
		return nil
	}
	r.config.AcceptSpecimens, err = c.AcceptsSpecimens()
	return err
}

func (r *runFlags) newLogger(w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(r.level)); err != nil {
		return nil, cli.Usagef("--log-level %q; use debug, info, warn or error", r.level)
	}
	options := &slog.HandlerOptions{Level: level}
	switch r.format {
	case "text":
		return slog.New(slog.NewTextHandler(w, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return nil, cli.Usagef("--log-format %q; use text or json", r.format)
}

// defineLocation defines the flags that say where a node runs.
func defineLocation(fs *flag.FlagSet, l *audit.Location) {
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Zone = s
		return audit.Location{Zone: s}.Check()
	}}, "zone", "`NAME` of the servers that can fail together with this one, such as a rack or a server room")
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Site = s
		return audit.Location{Site: s}.Check()
	}}, "site", "`NAME` of the data centre, which is recorded with every decision")
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Country = strings.ToUpper(s)
		return checkCountry(l.Country)
	}}, "country", "ISO 3166-1 `CODE` of the server's country, such as DE, which is recorded with every decision")
}

// checkCountry returns an error unless code is empty or a current alpha-2 code of ISO 3166-1.
func checkCountry(code string) error {
	if code == "" {
		return nil
	}
	r, err := language.ParseRegion(code)
	if r = r.Canonicalize(); err != nil || !r.IsCountry() || r.ISO3() == "ZZZ" {
		return errors.New("this is not a country: use its two letters of ISO 3166-1, such as DE")
	}
	if r.String() != code {
		return fmt.Errorf("use the country's two letters of ISO 3166-1: %s", r)
	}
	return nil
}
