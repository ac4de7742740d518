package screening

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/screening/synthetic"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
)

// million measures what a PEP list of a million entries costs a node of the built program: on the first day,
// and on the next, when two versions are in memory.
func million(ctx context.Context, r *figure.Report, o rig.Options) error {
	size := 1_000_000
	if o.Quick {
		size /= 10
	}
	prefixes := [2]string{"screening_peps_" + figure.Size(size), "screening_peps_" + figure.Size(size) + "_update"}
	if o.Quick {
		r.Declare(figure.Info(prefixes[0]+"_cpu_s", "s", 0), figure.Info(prefixes[0]+"_peak_mb", "MB", 0))
	} else {
		r.Declare(figure.Goal(prefixes[0]+"_cpu_s", "s", 0, "<=", 120), figure.Goal(prefixes[0]+"_peak_mb", "MB", 0, "<=", 1500))
	}
	r.Declare(figure.Info(prefixes[1]+"_cpu_s", "s", 0), figure.Info(prefixes[1]+"_peak_mb", "MB", 0))

	return rig.WithNewNode(ctx, r, o.Program, func(n *rig.Node) error { return importPEPs(ctx, r, n, o.Seed, size, prefixes) }, "--workers", "1")
}

// importPEPs imports both versions of a list of the given size. The names of their figures begin with prefixes.
func importPEPs(ctx context.Context, r *figure.Report, n *rig.Node, seed uint64, size int, prefixes [2]string) error {
	const customers = 1000
	w, err := newWriter(seed)
	if err != nil {
		return err
	}
	files := [2]string{filepath.Join(n.Dir(), "first.ftm.json"), filepath.Join(n.Dir(), "second.ftm.json")}
	names, listed, err := w.writePEPs(files, size)
	if err != nil {
		return err
	}
	officer, err := newOfficer(ctx, n)
	if err != nil {
		return err
	}
	if err := w.monitor(ctx, officer, customers); err != nil {
		return err
	}
	idle, err := n.Memory()
	if err != nil {
		return err
	}
	t := figure.Table{Title: "A long PEP list on a node", Head: []string{"version", "step", "CPU s", "peak so far, MB"},
		Note: fmt.Sprintf("%d invented persons with %d names, positions and notes, as FollowTheMoney JSON. The update removes, adds and changes 1 %% each. "+
			"The memory is the resident memory of the whole process, which had %.0f MB before the import. "+
			"The preview and the rescreening each compare %d customers; the figures of CPU time end with the first search.",
			size, names, idle.Peak/1e6, customers)}
	for day, version := range []string{"first", "update"} {
		var total time.Duration
		var memory process.Memory
		for _, s := range listSteps(ctx, officer, files[day], listed) {
			before, err := n.CPU()
			if err == nil {
				err = s.run()
			}
			if err != nil {
				return fmt.Errorf("%s version, %s: %w", version, s.name, err)
			}
			after, err := n.CPU()
			if err == nil {
				memory, err = n.Memory()
			}
			if err != nil {
				return err
			}
			if s.name != rescreenStep {
				total += after - before
			}
			t.Add(version, s.name, fmt.Sprintf("%.0f", (after-before).Seconds()), fmt.Sprintf("%.0f", memory.Peak/1e6))
		}
		r.Measure(prefixes[day]+"_cpu_s", total.Seconds())
		r.Measure(prefixes[day]+"_peak_mb", memory.Peak/1e6)
	}
	r.Table(t)
	return nil
}

// newOfficer returns a client that may manage lists.
func newOfficer(ctx context.Context, n *rig.Node) (*client.Client, error) {
	officer, err := n.Admin.CreateClient(ctx, "", api.ClientRequest{Name: "officer", Roles: []api.Role{"compliance"}})
	if err != nil {
		return nil, err
	}
	return n.Client(*officer.Key)
}

// monitor gives the node n invented customers.
func (w *writer) monitor(ctx context.Context, c *client.Client, n int) error {
	rows := []byte("reference,name,birth_date\n")
	for i := range n {
		p := w.Person()
		rows = fmt.Appendf(rows, "c-%d,%s,%s\n", i, p.Name(), p.Birth)
	}
	f := &client.File{Name: "customers.csv", Body: io.NewSectionReader(bytes.NewReader(rows), 0, int64(len(rows)))}
	_, err := c.ScreenFile(ctx, f, client.FileScreening{Monitor: true}, io.Discard)
	return err
}

// rescreenStep is the step whose cost depends on the number of customers, and so is not part of the goal.
const rescreenStep = "rescreen"

type listStep struct {
	name string
	run  func() error
}

// listSteps returns what an officer does with a list file. The search must find the name listed.
func listSteps(ctx context.Context, c *client.Client, path, listed string) []listStep {
	const name = "peps"
	var l *api.ScreeningList
	return []listStep{
		{"import", func() error {
			f, err := os.Open(path)
			if err != nil {
				return err
			}
			defer f.Close()
			info, err := f.Stat()
			if err == nil {
				l, err = c.ImportList(ctx, "", name, nil, &client.File{Name: filepath.Base(path), Body: io.NewSectionReader(f, 0, info.Size())})
			}
			return err
		}},
		{"preview", func() error { _, err := c.List(ctx, name); return err }},
		{"activate and search", func() (err error) {
			if l, err = c.ActivateList(ctx, "", name, l.Waiting.Id); err != nil {
				return err
			}
			found, err := c.Screen(ctx, "", api.ScreeningRequest{Name: listed})
			if err == nil && len(found.Hits) == 0 {
				return fmt.Errorf("the listed name %q is not found", listed)
			}
			return err
		}},
		{rescreenStep, func() (err error) {
			for err == nil && l.Repeat.FinishedAt == nil {
				time.Sleep(time.Second)
				l, err = c.List(ctx, name)
			}
			return err
		}},
	}
}

// pepEntity is a line of OpenSanctions' entities.ftm.json.
type pepEntity struct {
	ID         string              `json:"id"`
	Caption    string              `json:"caption"`
	Schema     string              `json:"schema"`
	Properties map[string][]string `json:"properties"`
	Datasets   []string            `json:"datasets"`
	LastSeen   string              `json:"last_seen"`
	Target     bool                `json:"target"`
}

// writePEPs writes two days' versions of a list of n persons. On the second day, one entry in a hundred is
// replaced by a new one, and another gains an alias. It returns the number of names on the first day, and one
// of them.
func (w *writer) writePEPs(paths [2]string, n int) (names int, listed string, err error) {
	var days [2]*json.Encoder
	for day, path := range paths {
		f, failed := os.Create(path)
		if failed != nil {
			return 0, "", failed
		}
		b := bufio.NewWriter(f)
		defer func() { err = errors.Join(err, b.Flush(), f.Close()) }()
		days[day] = json.NewEncoder(b)
	}
	for i := range n {
		e := w.pep()
		e.ID = fmt.Sprint("Q", 1000+i)
		if err := days[0].Encode(e); err != nil {
			return 0, "", err
		}
		names += 1 + len(e.Properties["alias"])
		switch i % 100 {
		case 0:
			e = w.pep()
			e.ID = fmt.Sprint("Q", 1000+n+i)
		case 1:
			e.Properties["alias"], listed = append(e.Properties["alias"], w.typo(e.Caption)), e.Caption
		}
		if err := days[1].Encode(e); err != nil {
			return 0, "", err
		}
	}
	return names, listed, nil
}

// pep invents an office holder with aliases, positions and, for a third of them, a note of their own.
func (w *writer) pep() pepEntity {
	p := w.Person()
	if w.Chance(0.4) { // a real list has hundreds of thousands of surnames, far more than the generator
		for i, x := range p.Parts {
			if x.Role == synthetic.Surname {
				p.Parts[i].Latin = w.typo(w.typo(x.Latin))
			}
		}
	}
	name, country := w.write(p, style{}), strings.ToLower(p.Nationality)
	v := map[string][]string{"name": {name}, "topics": {"role.pep"}, "country": {country}, "citizenship": {country}}
	for try := 0; try < 12 && w.Chance(0.8); try++ {
		alias := w.write(p, style{spelled: 0.5, native: w.Chance(0.25), surnameFirst: w.Chance(0.3), noMiddle: w.Chance(0.3), noSecond: w.Chance(0.3)})
		if alias != name && !slices.Contains(v["alias"], alias) {
			v["alias"] = append(v["alias"], alias)
		}
	}
	if w.Chance(0.7) {
		v["birthDate"] = []string{p.Birth.String()}
	}
	offices := []string{"Member of the Regional Assembly", "Mayor", "Judge of the Court of Appeal", "Member of the Municipal Council"}
	for range 1 + w.IntN(2) {
		from := 1990 + w.IntN(32)
		v["position"] = append(v["position"], fmt.Sprintf("%s of district %d (%d-%d)", offices[w.IntN(len(offices))], w.IntN(2000), from, from+4))
	}
	if w.Chance(1.0 / 3) {
		v["notes"] = []string{fmt.Sprintf("%s is a politician and lawyer who was born in %d and has held public office", name, p.Birth.Year)}
	}
	return pepEntity{Caption: name, Schema: "Person", Properties: v, Datasets: []string{"invented_peps"}, LastSeen: "2026-12-01T06:00:00", Target: true}
}
