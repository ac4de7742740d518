package accuracy

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os/exec"
	"path"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/cmd/eval/python"
)

//go:embed peers.py
var peersScript string

// peer is another document reader to compare with.
type peer struct {
	python.Environment
	needs string // a program that it depends on
	about string
}

func allPeers() []peer {
	return append([]peer{
		{python.Environment{Name: "rapidocr", Packages: []string{"rapidocr==3.10.0", "onnxruntime==1.28.0", "opencv-python-headless"}},
			"", "recognised lines that equal an MRZ line"},
	}, mrzPeers()...)
}

// mrzPeers returns the programs that find an MRZ and parse its fields.
func mrzPeers() []peer {
	return []peer{
		{python.Environment{Name: "passporteye", Packages: []string{"passporteye==2.2.2", "pytesseract==0.3.13", "scikit-image==0.26.0"}},
			"tesseract", "the MRZ lines"},
		{python.Environment{Name: "fastmrz", Packages: []string{"fastmrz==2.1.2", "pytesseract==0.3.13", "opencv-python-headless==5.1.0.95"}},
			"tesseract", "the MRZ lines"},
	}
}

const oursName = "gatehouse"

// Peers reads the same photographs with other programs and with ours.
func Peers(ctx context.Context, r *figure.Report, data string) error {
	figures := func(name string) []figure.Figure {
		return []figure.Figure{figure.Info("peers_mrz_right_"+name, "of_16", 0), figure.Info("peers_mrz_cpu_ms_"+name, "ms", 0)}
	}
	e := &evaluation{Report: r, data: data}
	if !e.has(photographsDir) {
		r.Declare(figures(oursName)...)
		for _, p := range allPeers() {
			r.Declare(figures(p.Name)...)
		}
		r.Skip(noData)
		fmt.Fprintf(r.Out, "There is no %s in %s, so nothing was measured; name the data with --data.\n\n", photographsDir, data)
		return nil
	}
	all, err := readPhotographs(e.path(photographsList))
	if err != nil {
		return err
	}
	t := figure.Table{Title: "MRZs of photographs, compared with other programs",
		Head: []string{"program", "right", "lines right", "median CPU ms", "what counts"},
		Note: fmt.Sprintf("%d photographs in one run. The others are read as they come, without settings of ours.", len(all))}
	settle := func(name, about string, read []peerReading) {
		right, lines, cpu := compareLines(all, read)
		r.MeasureOf("peers_mrz_right_"+name, float64(right), fmt.Sprintf("of_%d", len(all)))
		r.Measure("peers_mrz_cpu_ms_"+name, cpu)
		t.Add(name, fmt.Sprint(right), lines, fmt.Sprintf("%.0f", cpu), about)
	}
	r.Declare(figures(oursName)...)
	ours, err := e.readOurs(ctx, all)
	if err != nil {
		return err
	}
	settle(oursName, "the MRZ lines", ours)
	var files []string
	for _, k := range all {
		files = append(files, path.Join(photographsDir, k.file))
	}
	for _, p := range allPeers() {
		r.Declare(figures(p.Name)...)
		read, why, err := p.read(ctx, e, files)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case why != "":
			fmt.Fprintf(r.Progress, "%s is skipped: %s: %v\n", p.Name, why, err)
			t.Add(p.Name, "–", "–", "–", "skipped: "+why)
			r.Skip(why)
		default:
			settle(p.Name, p.about, read)
		}
	}
	r.Table(t)
	return nil
}

// peerReading is a program's output for one picture.
type peerReading struct {
	Lines []string `json:"lines"`
	// Fields holds the surname, the given names, the date of birth, the number and the expiry, if the program parses them.
	Fields [5]string `json:"fields"`
	// Trusted is true if the program vouches for its reading.
	Trusted bool    `json:"trusted"`
	CPU     float64 `json:"cpu_ms"`
}

// compareLines counts the pictures of which every line was read, and the lines.
func compareLines(all []photograph, read []peerReading) (right int, lines string, cpu float64) {
	found, total := 0, 0
	var costs []float64
	for i, k := range all {
		have := map[string]bool{}
		for _, l := range read[i].Lines {
			have[strings.Join(strings.Fields(l), "")] = true
		}
		before := found
		for _, l := range k.lines {
			if have[l] {
				found++
			}
		}
		if total += len(k.lines); found-before == len(k.lines) {
			right++
		}
		costs = append(costs, read[i].CPU)
	}
	return right, fmt.Sprintf("%d of %d", found, total), figure.Median(costs)
}

func (e *evaluation) readOurs(ctx context.Context, all []photograph) ([]peerReading, error) {
	var err error
	if e.engine, err = perception.Open(1); err != nil {
		return nil, err
	}
	defer e.engine.Close()
	var out []peerReading
	for _, k := range all {
		var one peerReading
		one.CPU, err = machine.Cost(func() error {
			p, err := e.open(ctx, path.Join(photographsDir, k.file))
			if err != nil {
				return err
			}
			m, err := e.readMRZ(ctx, p)
			if m != nil {
				one.Lines = m.Lines
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		out = append(out, one)
	}
	return out, nil
}

// read installs the peer if necessary, and runs it. why names what is missing, and err has the details.
func (p *peer) read(ctx context.Context, e *evaluation, all []string) (read []peerReading, why string, err error) {
	if p.needs != "" {
		if _, err := exec.LookPath(p.needs); err != nil {
			return nil, "no-" + p.needs, err
		}
	}
	interpreter, why, err := p.Install(ctx, e.Progress)
	if err != nil {
		return nil, why, err
	}
	args := []string{"-c", peersScript, p.Name}
	for _, file := range all {
		args = append(args, e.path(file))
	}
	fmt.Fprintf(e.Progress, "%s reads %d photographs\n", p.Name, len(all))
	out, err := python.Output(ctx, interpreter, args...)
	if err != nil {
		return nil, "failed", err
	}
	for line := range bytes.Lines(out) {
		var one peerReading
		if json.Unmarshal(line, &one) == nil { // the program may print other lines too
			read = append(read, one)
		}
	}
	if len(read) != len(all) {
		return nil, "failed", fmt.Errorf("%d readings of %d", len(read), len(all))
	}
	return read, "", nil
}
