package diagnostics

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func LoadTestCommand() cli.Command {
	var o loadTest
	return cli.Command{
		Name: "loadtest", Args: "PROFILE", Online: true, Summary: "run a load test against a cluster",
		Manual: `
Sends real verifications to a running cluster, in a load-test tenant, and reports the
results. Each request is scheduled for a fixed time, and its latency is measured from
that time, even if earlier responses were slow. Real customers have priority, but the
CPUs are shared: test at a quiet time.

The PROFILE is one of

  steady      an even load, 2 minutes
  ramp        a load that rises beyond the cluster's capacity, 5 minutes
  spike       a normal load that rises to five times and to ten times as much, 5 minutes
  saturation  twice the cluster's capacity, 5 minutes
  hours       an even load for a working day, 8 hours

First create a load-test tenant, and run the test with its administrator's profile.
Credentials of any other tenant are refused:

  gatehouse tenant create --load-test --organisation "Load test" --out load.json
  gatehouse loadtest ramp --profile load.json --monitor ~/.config/gatehouse/client.json

To load several nodes, name them with --server, separated by commas. --monitor names a
profile that may read the nodes' metrics (role monitor in the platform tenant). Without
--monitor, the report omits the nodes' queue lengths, memory use and GPUs.

Without --rate, the test first measures the cluster's maximum throughput and derives the
load from it. --rate sets the load in verifications per minute. For ramp, this is the
final load. For spike, it is the normal load before the spikes.

The pictures are photographs of a specimen and a face, of 12 megapixels each. To send
your own pictures instead, use --pictures with a directory that contains
NAME-document.jpg and NAME-selfie.jpg for each person. The tenant keeps a person's latest
100 verifications with each result, and deletes all data after a day.

Ctrl-C ends the test and prints the report so far.

Exit codes: 0 the cluster met all requirements; 1 it did not (see the report), or
the test was interrupted; 2 wrong usage; 3 the profile or the pictures were refused; 4 not
allowed; 5 the node cannot be reached.`,
		Flags: func(fs *flag.FlagSet) {
			fs.DurationVar(&o.length, "for", 0, "let the test run for this `TIME`, at most 24h (default: see above)")
			fs.Float64Var(&o.rate, "rate", 0, "verifications a minute, `N` (default: measured first)")
			fs.StringVar(&o.pictures, "pictures", "", "send the pictures in this `DIR`")
			fs.StringVar(&o.monitor, "monitor", "", "profile `FILE` of a client that may read the nodes' metrics")
			fs.StringVar(&o.html, "html", "", "also write the report as one page to this `FILE`")
		},
		Run: o.run,
	}
}

// loadTest holds the flags of 'gatehouse loadtest'.
type loadTest struct {
	length                  time.Duration
	rate                    float64
	pictures, monitor, html string
}

func (l *loadTest) run(ctx context.Context, c *cli.Call, args []string) error {
	t := loadtest.Test{Profile: loadtest.Profile(args[0]), Rate: l.rate, Length: l.length}
	if t.Length == 0 {
		t.Length = t.Profile.Length()
	}
	if err := t.Check(); err != nil {
		return cli.Usagef("%v", err)
	}
	if l.html != "" {
		if err := cli.CheckNotExist(l.html); err != nil {
			return err
		}
	}
	servers, workers, err := checkLoadTenant(ctx, c)
	if err != nil {
		return err
	}
	if l.monitor != "" {
		if t.Nodes, err = newNodeMonitor(ctx, c, l.monitor); err != nil {
			return err
		}
	}
	people, err := l.loadPeople(ctx, c)
	if err != nil {
		return err
	}
	callers, end, err := newLoadClients(ctx, c, servers)
	if err != nil {
		return err
	}
	defer end()
	v := &loadGenerator{people: people, callers: callers}
	t.Verify = v.verifyNext
	if first := v.verifyNext(ctx); first.Kind != "" && first.Kind != loadtest.Refused {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return fmt.Errorf("%w: the first verification ended with: %s; check the pictures and the cluster ('gatehouse cluster status')",
			loadtest.ErrPictures, first.Kind)
	}
	if t.Rate == 0 {
		fmt.Fprintln(c.Err, "measuring the cluster's capacity")
		carries, err := loadtest.MeasureThroughput(ctx, workers, v.verifyNext)
		if err != nil {
			return err
		}
		t.Rate = t.Profile.Rate(carries)
	}
	fmt.Fprintf(c.Err, "%s for %s, %.1f verifications a minute\n", t.Profile, t.Length, t.Rate)
	r, err := t.Run(ctx)
	if err != nil {
		return err
	}
	cli.Show(c, r, (*loadtest.Result).Text)
	if !r.Passed() {
		c.Exit = cli.ExitFailure
	}
	if l.html == "" {
		return nil
	}
	var page bytes.Buffer
	if err := r.WriteHTML(&page); err != nil {
		return err
	}
	return cli.WriteFileAtomic(l.html, page.Bytes())
}

const loadTenantAdvice = `create a tenant for load tests with 'gatehouse tenant create --load-test --organisation "Load test" --out load.json', ` +
	`and use --profile load.json`

// checkLoadTenant checks on every server, before anything is sent, that the credential belongs to a load-test
// tenant. Any other tenant has real customers.
func checkLoadTenant(ctx context.Context, c *cli.Call) (servers []cli.Server, workers int, err error) {
	if servers, err = c.Node.NamedServers(); err != nil {
		return nil, 0, err
	}
	from, _, _ := c.Node.Path() // cannot fail: the servers were read from this path
	if c.Node.KeyFile != "" {
		from = c.Node.KeyFile
	}
	for _, s := range servers {
		status, err := s.Status(ctx)
		if p := (*client.Problem)(nil); errors.As(err, &p) && p.Status == http.StatusForbidden {
			return nil, 0, &cli.InputError{File: from,
				Err: errors.New("the profile does not belong to a load-test tenant's administrator, so nothing was sent; " + loadTenantAdvice)}
		}
		if err != nil {
			return nil, 0, err
		}
		if cli.ValueOr(status.Test, "") != api.TenantTestLoad {
			return nil, 0, &cli.InputError{File: from, Err: errors.New("the profile's tenant is not for load tests, so nothing was sent; " + loadTenantAdvice)}
		}
		workers += status.Jobs.Workers
	}
	return servers, workers, nil
}

// newNodeMonitor returns a function that samples the nodes' metrics, using the profile at path.
func newNodeMonitor(ctx context.Context, c *cli.Call, path string) (func(context.Context) []loadtest.Node, error) {
	flags := cli.NodeFlags{Profile: path, Server: c.Node.Server, CA: c.Node.CA}
	nodes, err := flags.NamedServers()
	if err != nil {
		return nil, err
	}
	look := func(ctx context.Context) (all []loadtest.Node, err error) {
		// A busy node responds late, and one that is down never does.
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		for _, n := range nodes {
			m, failed := fetchMetrics(ctx, n.Client)
			if failed != nil {
				err = failed
				continue
			}
			if _, sees := m[metricJobsWaiting]; !sees {
				err = cli.Refusef(path, "the profile's client may not read all metrics; use a client of the platform tenant with the role monitor")
				continue
			}
			all = append(all, loadtest.Node{
				Name:    n.Host(),
				Waiting: int(m[metricJobsWaiting] + m[metricBatchJobsWaiting]),
				Memory:  m[metricMemory],
				GPUs:    readGPUs(m),
			})
		}
		return all, err
	}
	if _, err := look(ctx); err != nil {
		return nil, err
	}
	return func(ctx context.Context) []loadtest.Node {
		all, _ := look(ctx) // the report has the nodes that answered
		return all
	}, nil
}

// readGPUs returns the GPUs in a node's metrics, by name.
func readGPUs(m client.Samples) (all []loadtest.GPU) {
	for _, sample := range slices.Sorted(maps.Keys(m)) {
		labels, isGPU := strings.CutPrefix(sample, "gatehouse_device_working")
		if !isGPU {
			continue
		}
		read := func(name string) float64 { return m["gatehouse_device_"+name+labels] }
		all = append(all, loadtest.GPU{
			Name:      strings.TrimSuffix(strings.TrimPrefix(labels, `{device="`), `"}`),
			IsWorking: m[sample] == 1,
			Load:      read("load"),
			Celsius:   int(read("celsius")),
			Batches:   int64(read("batches_total")),
			Pictures:  int64(read("pictures_total")),
			Fallbacks: int64(read("failures_total")),
		})
	}
	return all
}

// Names of the metrics that the commands read.
const (
	metricJobsWaiting      = "gatehouse_jobs_waiting"
	metricBatchJobsWaiting = "gatehouse_jobs_waiting_batch"
	metricMemory           = "gatehouse_memory_bytes"
)

func fetchMetrics(ctx context.Context, n *client.Client) (client.Samples, error) {
	text, err := n.Metrics(ctx)
	if err != nil {
		return nil, err
	}
	return client.ParseSamples(text)
}
